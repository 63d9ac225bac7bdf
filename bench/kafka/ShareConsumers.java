import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The members of one share group in one JVM, which accept every record. Usage: BOOTSTRAP TOPIC GROUP COUNT. Prints
 * twice a second how many records and bytes they have read; ends, leaving the group, when it is told anything on its
 * input.
 */
public class ShareConsumers {
    private static final AtomicLong RECORDS = new AtomicLong();
    private static final AtomicLong BYTES = new AtomicLong();
    private static volatile boolean isOver = false;

    public static void main(String[] args) throws Exception {
        List<Thread> threads = IntStream.range(0, Integer.parseInt(args[3]))
                .mapToObj(index -> new Thread(() -> consume(args[0], args[1], args[2])))
                .toList();
        for (Thread thread : threads) thread.start();
        while (System.in.available() == 0) {
            System.out.println(RECORDS + " records, " + BYTES + " bytes");
            Thread.sleep(500);
        }
        isOver = true;
        for (Thread thread : threads) thread.join();
    }

    private static void consume(String bootstrap, String topic, String group) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", group);
        try (KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(
                config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!isOver) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    // One that comes again was counted before.
                    if (record.deliveryCount().orElse((short) 1) > 1) continue;
                    BYTES.addAndGet(record.serializedValueSize());
                    RECORDS.incrementAndGet();
                }
            }
        } catch (Exception failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }
}
