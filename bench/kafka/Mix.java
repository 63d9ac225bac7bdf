import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The mix through the Java clients: one producer and two consumer groups, which stay connected between rounds. Usage:
 * BOOTSTRAP TOPIC RECORD-BYTES [PROPERTIES-FILE]. bench/workloads/mix-client.ts defines the input and the output.
 */
public class Mix {
    private static final int GROUPS = 2;
    private static final long MISSING = -1;
    private static volatile Round current = new Round(0, 1, 0);

    private static class Round {
        final long first;
        final int rate;
        final int count;
        final long[][] latencies;
        final CountDownLatch missing;
        final long startNanos;

        Round(long first, int rate, int count) {
            this.first = first;
            this.rate = rate;
            this.count = count;
            latencies = new long[GROUPS][count];
            for (long[] ofGroup : latencies) Arrays.fill(ofGroup, MISSING);
            missing = new CountDownLatch(GROUPS * count);
            startNanos = System.nanoTime();
        }

        long nanosUntilDue(int index) {
            return startNanos + index * 1_000_000_000L / rate - System.nanoTime();
        }

        void receive(int group, long sequence) {
            int index = (int) (sequence - first);
            if (index < 0 || latencies[group][index] != MISSING) {
                throw new IllegalStateException("group " + group + " received record " + sequence + " twice");
            }
            latencies[group][index] = -nanosUntilDue(index) / 1000;
            missing.countDown();
        }
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        Properties settings = new Properties();
        if (args.length > 3) settings.load(new FileInputStream(args[3]));
        settings.put("bootstrap.servers", args[0]);
        for (int number = 0; number < GROUPS; number++) {
            int group = number;
            Thread consumer = new Thread(() -> consume(settings, args[1], group));
            consumer.setDaemon(true);
            consumer.start();
        }
        produce(settings, args[1], Integer.parseInt(args[2]));
    }

    private static void produce(Properties shared, String topic, int recordBytes) throws Exception {
        Properties settings = (Properties) shared.clone();
        settings.put("acks", "all");
        settings.put("enable.idempotence", "true");
        settings.put("compression.type", "lz4");
        settings.put("linger.ms", "5");
        var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        int partitions = producer.partitionsFor(topic).size();
        Random random = new Random();
        byte[] noise = new byte[recordBytes / 2];
        random.nextBytes(noise);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            int[] numbers = Arrays.stream(line.split(" ")).mapToInt(Integer::parseInt).toArray();
            Round round = new Round(current.first + current.count, numbers[0], numbers[1]);
            current = round;
            for (int index = 0; index < round.count; index++) {
                while (round.nanosUntilDue(index) > 0) LockSupport.parkNanos(round.nanosUntilDue(index));
                byte[] value = ByteBuffer.allocate(recordBytes).putLong(round.first + index).put(noise).array();
                // Without a partition, the producer would use sticky partitioning.
                var record = new ProducerRecord<byte[], byte[]>(topic, random.nextInt(partitions), null, value);
                producer.send(record, (metadata, failure) -> {
                    if (failure != null) fail(failure);
                });
            }
            round.missing.await();
            System.out.println(Arrays.deepToString(round.latencies));
        }
    }

    private static void consume(Properties shared, String topic, int group) {
        Properties settings = (Properties) shared.clone();
        settings.put("group.id", topic + "-" + group);
        settings.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                current.receive(group, ByteBuffer.wrap(record.value()).getLong());
            }
        }
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
