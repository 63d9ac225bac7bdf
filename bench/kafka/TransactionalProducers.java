import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Producers in one JVM, each with a transactional id of its own, which write one transaction after the other. Usage:
 * BOOTSTRAP TOPIC ID-PREFIX COUNT RECORDS-A-TRANSACTION RECORD-BYTES. Prints twice a second how many transactions are
 * committed; ends, each producer behind its last commit, when it is told anything on its input.
 */
public class TransactionalProducers {
    private static final AtomicLong COMMITTED = new AtomicLong();
    private static volatile boolean isOver = false;

    public static void main(String[] args) throws Exception {
        int records = Integer.parseInt(args[4]);
        byte[] value = new byte[Integer.parseInt(args[5])];
        List<Thread> threads = IntStream.range(0, Integer.parseInt(args[3]))
                .mapToObj(index -> new Thread(() -> produce(args[0], args[1], args[2] + "-" + index, records, value)))
                .toList();
        for (Thread thread : threads) thread.start();
        while (System.in.available() == 0) {
            System.out.println(COMMITTED + " transactions");
            Thread.sleep(500);
        }
        isOver = true;
        for (Thread thread : threads) thread.join();
        System.out.println(COMMITTED + " transactions");
    }

    private static void produce(String bootstrap, String topic, String id, int records, byte[] value) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", id);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            while (!isOver) {
                producer.beginTransaction();
                for (int i = 0; i < records; i++) producer.send(new ProducerRecord<>(topic, value));
                producer.commitTransaction();
                COMMITTED.incrementAndGet();
            }
        } catch (Exception failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }
}
