import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads a topic from both clusters with Kafka's consumer, and fails at the first difference. */
class Comparison implements AutoCloseable {
    private final KafkaConsumer<byte[], byte[]> source;
    private final KafkaConsumer<byte[], byte[]> target;

    Comparison(String source, String target, String isolation) {
        this.source = consumer(source, isolation);
        this.target = consumer(target, isolation);
    }

    static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, String isolation) {
        return new KafkaConsumer<>(
            Map.of("bootstrap.servers", bootstrap, "isolation.level", isolation, "allow.auto.create.topics", false,
                "auto.offset.reset", "none", "fetch.max.wait.ms", 10),
            new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /**
     * Returns the number of records. Each cluster compacts on its own schedule, so with `latestOnly` only the latest
     * record of each key is compared.
     */
    int compare(String topic, boolean latestOnly) throws Exception {
        int count = 0;
        for (var info : source.partitionsFor(topic)) {
            var partition = new TopicPartition(topic, info.partition());
            Mirroring.until(() -> {
                if (target.partitionsFor(topic).isEmpty()) return topic + " is missing in the target";
                var ranges = List.of(range(source, partition), range(target, partition));
                return ranges.get(0).equals(ranges.get(1)) ? null : partition + " has the offsets " + ranges;
            });
            List<String> expected = lines(read("source", source, partition), latestOnly);
            List<String> found = lines(read("target", target, partition), latestOnly);
            int at = Arrays.mismatch(expected.toArray(), found.toArray());
            if (at >= 0) {
                throw new AssertionError(partition + " differs: the source has "
                    + expected.stream().skip(at).findFirst() + ", the target has "
                    + found.stream().skip(at).findFirst());
            }
            count += found.size();
        }
        return count;
    }

    /** The log start, and the high watermark or the last stable offset. */
    static List<Long> range(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
        var one = List.of(partition);
        return List.of(consumer.beginningOffsets(one).get(partition), consumer.endOffsets(one).get(partition));
    }

    static List<ConsumerRecord<byte[], byte[]>> read(
            String side, KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition) throws Exception {
        List<Long> range = range(consumer, partition);
        consumer.assign(List.of(partition));
        consumer.seek(partition, range.get(0));
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long startMs = System.currentTimeMillis();
        Mirroring.until(() -> {
            for (long before = -1; before != consumer.position(partition); ) {
                before = consumer.position(partition);
                if (before >= range.get(1)) return null;
                consumer.poll(Duration.ofMillis(500)).forEach(records::add);
            }
            // Kafka's consumer cannot pass a compacted gap that ends at the last stable offset. The target must reach
            // its end, so a source that is only slow fails the comparison.
            if (side.equals("source") && System.currentTimeMillis() - startMs > 10_000) return null;
            return partition + " of the " + side + " stalls at " + consumer.position(partition) + " of " + range;
        });
        return records;
    }

    private static List<String> lines(List<ConsumerRecord<byte[], byte[]>> records, boolean latestOnly) {
        if (!latestOnly) return records.stream().map(Comparison::line).toList();
        Map<String, String> latest = new TreeMap<>();
        for (var record : records) latest.put(Arrays.toString(record.key()), line(record));
        return List.copyOf(latest.values());
    }

    private static String line(ConsumerRecord<byte[], byte[]> record) {
        return record.offset() + " " + record.timestampType() + " " + record.timestamp() + " "
            + Arrays.toString(record.key()) + " " + Arrays.toString(record.value()) + " " + record.headers();
    }

    @Override
    public void close() {
        source.close();
        target.close();
    }
}
