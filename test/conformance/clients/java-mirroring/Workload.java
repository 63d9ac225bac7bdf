import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Writes every codec, and interleaved transactions of which a third abort. One thread at a time may use it. */
class Workload {
    private static final long MONTH_MS = 30L * 86_400_000;

    private final Random random = new Random(1);
    private final List<KafkaProducer<byte[], byte[]>> plain = new ArrayList<>();
    private final List<KafkaProducer<byte[], byte[]>> transactional = new ArrayList<>();
    private int round = 0;

    Workload(String bootstrap) {
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            // With this linger, only a flush ends a batch.
            plain.add(Mirroring.producer(bootstrap, Map.of("compression.type", codec, "linger.ms", 1000)));
        }
        for (String codec : List.of("none", "lz4", "zstd")) {
            // A transaction that expired would change the source during a comparison.
            var producer = Mirroring.producer(bootstrap,
                Map.of("compression.type", codec, "transactional.id", codec, "transaction.timeout.ms", 900_000));
            producer.initTransactions();
            producer.beginTransaction();
            transactional.add(producer);
        }
    }

    /** Each round ends one transaction, and leaves the others open. */
    void writeRound(List<String> compacted) throws Exception {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        var producer = plain.get(round % plain.size());
        for (int n = 0; n < 10; n++) {
            // Older than the default retention, and out of order.
            long old = System.currentTimeMillis() - MONTH_MS - random.nextInt(100_000);
            sent.add(producer.send(record("codecs", n % 3, old, n % 4 == 0 ? null : "key-" + n)));
            for (String topic : List.of("append-time", "trimmed", "high")) {
                sent.add(producer.send(record(topic, 0, null, "key")));
            }
            for (String topic : compacted) sent.add(producer.send(record(topic, 0, null, compactedKey())));
        }
        producer.flush();
        for (var writer : transactional) {
            for (int n = 0; n < 4; n++) sent.add(writer.send(record("transactions", n % 2, null, "key")));
            for (String topic : compacted) sent.add(writer.send(record(topic, 0, null, compactedKey())));
            writer.flush();
        }
        for (var one : sent) one.get();
        end(transactional.get(round++ % transactional.size()), random.nextInt(3) > 0);
    }

    void commitAll() {
        for (var writer : transactional) end(writer, true);
    }

    private static void end(KafkaProducer<byte[], byte[]> writer, boolean commits) {
        if (commits) writer.commitTransaction();
        else writer.abortTransaction();
        writer.beginTransaction();
    }

    /** Some keys are never overwritten, so that compaction also leaves gaps inside batches. */
    private String compactedKey() {
        return "key-" + random.nextInt(random.nextInt(20) == 0 ? 1_000_000 : 5);
    }

    private ProducerRecord<byte[], byte[]> record(String topic, int partition, Long timestamp, String key) {
        byte[] value = random.nextInt(10) == 0 ? null : bytes(("round " + round).repeat(random.nextInt(30)));
        var record = new ProducerRecord<>(topic, partition, timestamp, key == null ? null : bytes(key), value);
        for (int n = random.nextInt(4); n > 0; n--) record.headers().add("héader", n == 2 ? null : bytes("" + n));
        return record;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
