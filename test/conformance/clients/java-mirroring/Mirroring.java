import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Kafka's clients of a source and of its mirror. Usage: SOURCE TARGET. Each line of the input is a command, and gets
 * one line of output. The program exits at the first failure. Only the commands that say so address the target.
 */
public class Mirroring {
    private static final long PATIENCE_MS = 120_000;

    private final Map<String, String> bootstraps;
    private final Map<String, Admin> admins = new HashMap<>();
    private final Map<String, KafkaProducer<byte[], byte[]>> producers = new HashMap<>();
    private Workload workload;
    private FutureTask<Integer> load;
    private volatile boolean isLoading;
    private volatile int rounds;

    private Mirroring(String source, String target) {
        bootstraps = Map.of("source", source, "target", target);
        bootstraps.forEach((side, address) -> admins.put(side, Admin.create(Map.of("bootstrap.servers", address))));
    }

    public static void main(String[] args) {
        try {
            Mirroring clients = new Mirroring(args[0], args[1]);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
            for (String line; (line = input.readLine()) != null; ) System.out.println(clients.run(line.split(" ")));
        } catch (Throwable failure) {
            System.err.println("failed: " + failure);
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private Object run(String[] words) throws Exception {
        Admin admin = admins.get("source");
        List<String> rest = Arrays.asList(words).subList(1, words.length);
        switch (words[0]) {
            case "brokers": return admin.describeCluster().nodes().get().size();
            case "create": return create(words[1], Integer.parseInt(words[2]), rest.subList(2, rest.size()));
            case "delete": return admin.deleteTopics(rest).all().get();
            case "configure": return configure(words[1], new ConfigEntry(words[2], words[3]));
            case "trim": return admin.deleteRecords(
                Map.of(first(words[1]), RecordsToDelete.beforeOffset(Long.parseLong(words[2])))).all().get();
            case "leader": return describe(words[1]).leader().id();
            case "in-sync": return describe(words[1]).isr().size() == describe(words[1]).replicas().size();
            case "round": workload().writeRound(rest); return null;
            case "start-load": return startLoad(rest);
            case "await-load": return awaitLoad();
            case "stop-load": isLoading = false; return load.get();
            case "commit": workload().commitAll(); return null;
            case "compare": return compare(words[1], words[2].equals("latest"), rest.subList(2, rest.size()));
            case "send": return send(words[1], words[2], words[3]);
            case "read": return read(words[1], words[2]);
            case "target-producers": return producersOf(words[1]).stream().map(ProducerState::producerId).toList();
            case "send-as": return sendAs(words[1], producersOf(words[2]).get(0));
            default: throw new IllegalArgumentException("unknown command " + words[0]);
        }
    }

    static KafkaProducer<byte[], byte[]> producer(String bootstrap, Map<String, Object> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** `obstacle` returns what is still missing, or null. */
    static void until(Callable<String> obstacle) throws Exception {
        long deadline = System.currentTimeMillis() + PATIENCE_MS;
        for (String missing; (missing = obstacle.call()) != null; Thread.sleep(100)) {
            if (System.currentTimeMillis() > deadline) throw new AssertionError(missing);
        }
    }

    private static TopicPartition first(String topic) {
        return new TopicPartition(topic, 0);
    }

    private Workload workload() {
        if (workload == null) workload = new Workload(bootstraps.get("source"));
        return workload;
    }

    private org.apache.kafka.common.TopicPartitionInfo describe(String topic) throws Exception {
        return admins.get("source").describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().get(0);
    }

    private Object create(String topic, int partitions, List<String> pairs) throws Exception {
        Map<String, String> config = new HashMap<>();
        for (String pair : pairs) config.put(pair.split("=")[0], pair.split("=")[1]);
        short replicas = config.containsKey("replicas") ? Short.parseShort(config.remove("replicas")) : -1;
        var created = new NewTopic(topic, partitions, replicas).configs(config);
        return admins.get("source").createTopics(List.of(created)).all().get();
    }

    private Object configure(String topic, ConfigEntry entry) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var change = new AlterConfigOp(entry, AlterConfigOp.OpType.SET);
        return admins.get("source").incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    }

    private Object startLoad(List<String> compacted) {
        isLoading = true;
        load = new FutureTask<>(() -> {
            for (; isLoading; rounds++, Thread.sleep(10)) workload().writeRound(compacted);
            return rounds;
        });
        new Thread(load).start();
        return null;
    }

    /** Returns after ten more rounds, so that the next fault finds the mirror at work. */
    private Object awaitLoad() throws Exception {
        int enough = rounds + 10;
        until(() -> {
            if (load.isDone()) load.get();
            return rounds >= enough ? null : "the load stalls";
        });
        return null;
    }

    private int compare(String isolation, boolean latestOnly, List<String> topics) throws Exception {
        try (var comparison = new Comparison(bootstraps.get("source"), bootstraps.get("target"), isolation)) {
            int count = 0;
            for (String topic : topics) count += comparison.compare(topic, latestOnly);
            return count;
        }
    }

    /** Returns the offset, or the error. Each side has one idempotent producer. */
    private Object send(String side, String topic, String value) throws Exception {
        var producer = producers.computeIfAbsent(side, key -> producer(bootstraps.get(key), Map.of()));
        try {
            return producer.send(new ProducerRecord<>(topic, 0, null, Workload.bytes(value))).get().offset();
        } catch (ExecutionException rejection) {
            producers.remove(side).close();
            return rejection.getCause();
        }
    }

    /** Partition 0, as OFFSET=VALUE separated by commas. */
    private String read(String side, String topic) throws Exception {
        try (var consumer = Comparison.consumer(bootstraps.get(side), "read_uncommitted")) {
            return String.join(",", Comparison.read(side, consumer, first(topic)).stream()
                .map(record -> record.offset() + "=" + (record.value() == null ? null : new String(record.value())))
                .toList());
        }
    }

    private List<ProducerState> producersOf(String topic) throws Exception {
        var described = admins.get("target").describeProducers(List.of(first(topic)));
        return described.partitionResult(first(topic)).get().activeProducers();
    }

    /** Writes sequence 0 with the id and epoch of a producer of the target. KafkaProducer cannot choose its id. */
    private long sendAs(String topic, ProducerState producer) throws Exception {
        var records = MemoryRecords.withIdempotentRecords(Compression.NONE, producer.producerId(),
            (short) producer.producerEpoch(), 0, new SimpleRecord(System.currentTimeMillis(), Workload.bytes("old")));
        var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        data.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic)
            .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
        short version = 9;
        var header = new RequestHeader(ApiKeys.PRODUCE, version, "mirroring", 0);
        byte[] request = Utils.toArray(new ProduceRequest(data, version).serializeWithHeader(header));
        var leader = describe(topic).leader();
        try (Socket socket = new Socket(leader.host(), leader.port())) {
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(request.length);
            out.write(request);
            new DataInputStream(socket.getInputStream()).readInt();
        }
        return producer.producerId();
    }
}
