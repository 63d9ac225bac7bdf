import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client steps of `make conformance-dead-letters`. The arguments are a verb, the bootstrap servers and its own. */
public class DeadLetters {
    /** An hour ago, so that a dead letter shows whether it has the timestamp of its source record. */
    private static final long SOURCE_TIMESTAMP = System.currentTimeMillis() - 3_600_000;
    private static final Duration POLL = Duration.ofMillis(200);
    private static final long LIMIT_MS = 90_000;

    public static void main(String[] args) throws Exception {
        switch (args[0]) {
            case "send" -> send(args[1], args[2], Integer.parseInt(args[3]), Arrays.copyOfRange(args, 4, args.length));
            case "acknowledge" -> acknowledge(args[1], args[2], args[3], Integer.parseInt(args[4]));
            case "read" -> read(args[1], args[2]);
            case "entry" -> entry(args[1], new ConfigResource(ConfigResource.Type.valueOf(args[2]), args[3]), args[4]);
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    /** Sends one compressed batch. A record is `TYPE` or `TYPE:SHAPE`, where TYPE is how it will be acknowledged. */
    private static void send(String bootstrap, String topic, int partition, String[] records) throws Exception {
        Map<String, Object> config =
            Map.of("bootstrap.servers", bootstrap, "linger.ms", 60_000, "compression.type", "gzip");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String text : records) {
                String shape = text.replaceFirst("^[A-Z]+:?", "");
                String key = shape.equals("null") ? null : "key";
                String value = shape.equals("null") ? null : shape.equals("large") ? "x".repeat(5000) : text;
                var record = new ProducerRecord<>(topic, partition, SOURCE_TIMESTAMP, key, value);
                record.headers().add("type", text.split(":")[0].getBytes(UTF_8));
                if (shape.equals("headers")) {
                    record.headers().add("__dlq.errors.topic", "other".getBytes(UTF_8));
                    record.headers().add("__dlq.errors.message", "other".getBytes(UTF_8));
                    record.headers().add("__dlq.errors.custom", "kept".getBytes(UTF_8));
                    record.headers().add("twice", null).add("twice", new byte[0]);
                }
                producer.send(record);
            }
        }
    }

    /** Acknowledges that many deliveries as their `type` header says, and prints the errors. */
    private static void acknowledge(String bootstrap, String group, String topic, int deliveries) {
        Map<String, Object> config =
            Map.of("bootstrap.servers", bootstrap, "group.id", group, "share.acknowledgement.mode", "explicit");
        long deadline = System.currentTimeMillis() + LIMIT_MS;
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (deliveries > 0 && System.currentTimeMillis() < deadline) {
                for (var record : consumer.poll(POLL)) {
                    String type = new String(record.headers().lastHeader("type").value(), UTF_8);
                    consumer.acknowledge(record, AcknowledgeType.valueOf(type));
                    deliveries--;
                }
                consumer.commitSync().values().forEach(error -> error.ifPresent(System.out::println));
            }
        }
        if (deliveries != 0) throw new IllegalStateException(deliveries + " deliveries are missing");
    }

    /** Prints every record of the topic, one per line. */
    private static void read(String bootstrap, String topic) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "allow.auto.create.topics", false);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var partitions =
                consumer.partitionsFor(topic).stream().map(it -> new TopicPartition(topic, it.partition())).toList();
            if (partitions.isEmpty()) return;
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            var ends = consumer.endOffsets(partitions);
            List<String> lines = new ArrayList<>();
            while (partitions.stream().anyMatch(it -> consumer.position(it) < ends.get(it))) {
                for (var record : consumer.poll(POLL)) lines.add(lineOf(record));
            }
            // Neither system defines the order of dead letters.
            lines.stream().sorted().forEach(System.out::println);
        }
    }

    private static String lineOf(ConsumerRecord<String, String> record) {
        var headers = Arrays.stream(record.headers().toArray())
            .map(it -> it.key() + "=" + (it.value() == null ? null : new String(it.value(), UTF_8)));
        boolean isRecent = Math.abs(System.currentTimeMillis() - record.timestamp()) < 600_000;
        String time = record.timestamp() == SOURCE_TIMESTAMP ? "source" : isRecent ? "now" : "" + record.timestamp();
        return "partition=%d %s=%s key=%s value=%.20s %s"
            .formatted(record.partition(), record.timestampType(), time, record.key(), record.value(), headers.toList());
    }

    private static void entry(String bootstrap, ConfigResource resource, String key) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var entry = admin.describeConfigs(List.of(resource)).all().get().get(resource).get(key);
            System.out.println(entry == null ? "absent"
                : "'%s' %s %s readOnly=%b".formatted(entry.value(), entry.type(), entry.source(), entry.isReadOnly()));
        }
    }
}
