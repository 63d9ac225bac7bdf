import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Apache Kafka's own Java client, told what to do by test/harness/clients/driver.ts: VERB JSON, answers one line each. */
public class Driver {
    static final ObjectMapper MAPPER = new ObjectMapper();
    static final Duration POLL = Duration.ofMillis(200);
    static final Map<String, Class<?>> ASSIGNORS = Map.of("cooperative-sticky", CooperativeStickyAssignor.class);

    final JsonNode task;
    final String topic;

    Driver(JsonNode task) {
        this.task = task;
        this.topic = task.get("topic").asText();
    }

    public static void main(String[] args) throws Exception {
        Driver driver = new Driver(MAPPER.readTree(args[1]));
        switch (args[0]) {
            case "write" -> driver.write();
            case "read" -> driver.read();
            case "create" -> driver.create();
            case "put" -> driver.put();
            case "member" -> driver.member();
            case "share" -> driver.share();
            case "stream" -> driver.stream();
            case "pace" -> driver.pace();
            case "make" -> driver.make();
            case "drop" -> driver.drop();
            case "transact" -> driver.transact();
            case "copy" -> driver.copy();
            default -> throw new IllegalArgumentException(args[0]);
        }
        say(Map.of("done", true));
        System.exit(0);
    }

    static synchronized void say(Map<String, ?> line) throws Exception {
        System.out.println(MAPPER.writeValueAsString(line));
    }

    /** Completes when the harness says that the verb is to end. */
    static Thread untilEnd() {
        Thread thread = new Thread(() -> {
            try {
                System.in.transferTo(java.io.OutputStream.nullOutputStream());
            } catch (IOException broken) {
                // No more input comes: the same as its end.
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Where it has to log in, all that it needs for that stands in a file. */
    Map<String, Object> config(Map<String, ?> more) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", task.get("bootstrap").asText()));
        if (task.has("access")) settings().forEach((name, value) -> config.put(String.valueOf(name), value));
        config.putAll(more);
        return config;
    }

    Properties settings() {
        Properties settings = new Properties();
        try (var file = Files.newBufferedReader(Path.of(task.get("access").get("properties").asText()))) {
            settings.load(file);
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
        return settings;
    }

    KafkaProducer<String, String> producer(String codec) {
        Map<String, Object> config = config(Map.of(
            "acks", "all", "compression.type", codec, "enable.idempotence", task.get("idempotent").asBoolean(),
            "linger.ms", codec.equals("none") ? 0 : 20, "delivery.timeout.ms", 200_000));
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, ?> more) {
        Map<String, Object> config = config(Map.of(
            "auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed"));
        config.putAll(more);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    void write() throws Exception {
        try (var producer = producer(task.get("codec").asText())) {
            List<Future<?>> sent = new ArrayList<>();
            for (int n = 0; n < task.get("count").asInt(); n++) {
                String value = task.get("prefix").asText() + "-" + n;
                sent.add(producer.send(new ProducerRecord<>(topic, 0, null, value)));
            }
            for (Future<?> each : sent) each.get();
        }
    }

    void read() throws Exception {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(partition));
            if (task.has("sinceMs")) {
                var found = consumer.offsetsForTimes(Map.of(partition, task.get("sinceMs").asLong()));
                consumer.seek(partition, found.get(partition).offset());
            } else {
                consumer.seekToBeginning(List.of(partition));
            }
            int left = task.get("count").asInt();
            while (left > 0) {
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                    if (left-- > 0) say(pair(record));
                }
            }
        }
    }

    /** Both may be null, which Map.of does not take. */
    static Map<String, String> pair(ConsumerRecord<String, String> record) {
        Map<String, String> pair = new HashMap<>();
        pair.put("key", record.key());
        pair.put("value", record.value());
        return pair;
    }

    Map<String, Object> membership() {
        Map<String, Object> config = new HashMap<>(Map.of("group.id", task.get("group").asText()));
        if (task.has("instance")) config.put("group.instance.id", task.get("instance").asText());
        if (task.has("rack")) config.put("client.rack", task.get("rack").asText());
        if (task.has("reset")) config.put("auto.offset.reset", task.get("reset").asText());
        if (task.has("commits")) config.put("enable.auto.commit", true);
        if (task.has("protocol")) config.put("group.protocol", task.get("protocol").asText());
        if (task.has("assignor")) {
            config.put("partition.assignment.strategy", List.of(ASSIGNORS.get(task.get("assignor").asText())));
        }
        return config;
    }

    void member() throws Exception {
        Thread open = untilEnd();
        try (var consumer = consumer(membership())) {
            TreeSet<Integer> owned = new TreeSet<>();
            ConsumerRebalanceListener listener = new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> gone) {
                    if (!task.has("commits")) consumer.commitSync();
                    gone.forEach(each -> owned.remove(each.partition()));
                    sayOwned();
                }

                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> come) {
                    come.forEach(each -> owned.add(each.partition()));
                    sayOwned();
                }

                void sayOwned() {
                    try {
                        say(Map.of("owns", owned));
                    } catch (Exception broken) {
                        throw new RuntimeException(broken);
                    }
                }
            };
            if (task.has("pattern")) {
                consumer.subscribe(new SubscriptionPattern(task.get("pattern").asText()), listener);
            } else {
                consumer.subscribe(List.of(topic), listener);
            }
            while (open.isAlive()) {
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) say(Map.of("value", record.value()));
            }
            if (!task.has("commits")) consumer.commitSync();
        }
    }

    void share() throws Exception {
        Thread open = untilEnd();
        Map<String, Object> config = config(Map.of("group.id", task.get("group").asText()));
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (open.isAlive()) {
                // The next poll accepts them.
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) say(Map.of("value", record.value()));
            }
        }
    }

    void stream() throws Exception {
        Thread open = untilEnd();
        try (var producer = producer("none")) {
            for (int acked = 0; open.isAlive();) {
                producer.send(new ProducerRecord<>(topic, 0, null, String.valueOf(acked))).get();
                say(Map.of("acked", ++acked));
            }
        }
    }

    void pace() throws Exception {
        Thread open = untilEnd();
        String acks = task.get("acks").asText();
        int timeoutMs = task.get("timeoutMs").asInt();
        Map<String, Object> config = config(Map.of(
            "acks", acks, "enable.idempotence", acks.equals("all"),
            "delivery.timeout.ms", timeoutMs, "request.timeout.ms", timeoutMs / 4));
        AtomicInteger acked = new AtomicInteger();
        AtomicInteger failed = new AtomicInteger();
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; open.isAlive(); n++) {
                String value = String.valueOf(n);
                producer.send(new ProducerRecord<>(topic, 0, null, value), (metadata, error) -> {
                    JsonNode line = error == null
                        ? MAPPER.createObjectNode().put("value", value).put("acked", acked.incrementAndGet())
                        : MAPPER.createObjectNode().put("failed", failed.incrementAndGet());
                    System.out.println(line);
                });
                open.join(20);
            }
        }
    }

    void make() throws Exception {
        try (Admin admin = Admin.create(config(Map.of()))) {
            NewTopic wanted = new NewTopic(topic, 2, (short) 3).configs(Map.of("retention.ms", "3600000"));
            admin.createTopics(List.of(wanted)).all().get();
            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(4))).all().get();
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            var set = new AlterConfigOp(new ConfigEntry("retention.ms", "7200000"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all().get();
            var described = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
            var configs = admin.describeConfigs(List.of(resource)).all().get().get(resource);
            boolean isListed = admin.listTopics().names().get().contains(topic);
            // In the order in which the harness compares it.
            Map<String, Object> seen = new java.util.LinkedHashMap<>();
            seen.put("isListed", isListed);
            seen.put("partitions", described.partitions().size());
            seen.put("retentionMs", configs.get("retention.ms").value());
            say(Map.of("seen", seen));
        }
    }

    @SuppressWarnings("unchecked")
    void create() throws Exception {
        try (Admin admin = Admin.create(config(Map.of()))) {
            Map<String, String> config = MAPPER.convertValue(task.get("config"), Map.class);
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3).configs(config))).all().get();
        }
    }

    void put() throws Exception {
        Map<String, Object> config = config(Map.of("acks", "all"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (JsonNode pair : task.get("pairs")) {
                String value = pair.get(1).isNull() ? null : pair.get(1).asText();
                producer.send(new ProducerRecord<>(topic, 0, pair.get(0).asText(), value)).get();
            }
        }
    }

    interface Filling {
        void in(KafkaProducer<String, String> producer) throws Exception;
    }

    /** Has `filling` write to the topic, and ends the transaction as it is told to. */
    void inTransaction(Filling filling) throws Exception {
        Map<String, Object> config = config(Map.of("transactional.id", topic));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            filling.in(producer);
            // It would drop what it has not sent yet, if it is to abort.
            producer.flush();
            if (task.get("isCommitted").asBoolean()) producer.commitTransaction();
            else producer.abortTransaction();
        }
    }

    void transact() throws Exception {
        inTransaction(producer -> {
            for (int n = 0; n < task.get("count").asInt(); n++) {
                producer.send(new ProducerRecord<>(topic, 0, null, task.get("prefix").asText() + "-" + n));
            }
        });
    }

    void copy() throws Exception {
        String from = task.get("from").asText();
        int count = task.get("count").asInt();
        try (var consumer = consumer(Map.of("group.id", task.get("group").asText(), "max.poll.records", count))) {
            consumer.subscribe(List.of(from));
            List<ConsumerRecord<String, String>> read = new ArrayList<>();
            while (read.size() < count) consumer.poll(POLL).forEach(read::add);
            List<ConsumerRecord<String, String>> mine = read.subList(0, count);
            var end = new OffsetAndMetadata(mine.get(count - 1).offset() + 1);
            inTransaction(producer -> {
                for (var record : mine) producer.send(new ProducerRecord<>(topic, 0, null, record.value()));
                producer.sendOffsetsToTransaction(Map.of(new TopicPartition(from, 0), end), consumer.groupMetadata());
            });
        }
    }

    void drop() throws Exception {
        try (Admin admin = Admin.create(config(Map.of()))) {
            admin.deleteTopics(List.of(topic)).all().get();
        }
    }
}
