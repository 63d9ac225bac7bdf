import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * A group of KIP-848 reads a steady produce while one more member joins. Usage: BOOTSTRAP TOPIC PARTITIONS MEMBERS
 * RATE JOINS. Prints for each join the longest wait of a record in milliseconds: of all, and at the members that lost
 * no partition.
 */
public class JoiningMember {
    static final Duration STEP_LIMIT = Duration.ofMinutes(3);
    static String bootstrap;
    static String topic;
    static int partitions;
    /** Of each partition: the offset that is to be read next, and when the record before it was sent. */
    static AtomicLongArray nextOffsets;
    static AtomicLongArray sentAt;

    static class Member extends Thread implements ConsumerRebalanceListener {
        final AtomicLong longestWait = new AtomicLong();
        volatile int owned = 0;
        volatile boolean hasLost = false;
        volatile boolean isLeaving = false;

        @Override
        public void run() {
            Map<String, Object> config = Map.of(
                "bootstrap.servers", bootstrap, "group.id", topic, "group.protocol", "consumer",
                "auto.offset.reset", "earliest");
            try (var consumer = new KafkaConsumer<>(config, new LongDeserializer(), new LongDeserializer())) {
                consumer.subscribe(List.of(topic), this);
                while (!isLeaving) {
                    for (var record : consumer.poll(Duration.ofMillis(500))) {
                        long next = nextOffsets.getAndAccumulate(record.partition(), record.offset() + 1, Math::max);
                        if (record.offset() > next) throw new IllegalStateException("records were skipped: " + record);
                        // The partition's last owner has read it, and did not commit it.
                        if (record.offset() < next) continue;
                        longestWait.accumulateAndGet(System.nanoTime() - record.value(), Math::max);
                        sentAt.set(record.partition(), record.value());
                    }
                }
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> added) {
            owned += added.size();
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> lost) {
            owned -= lost.size();
            hasLost |= !lost.isEmpty();
        }
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        bootstrap = args[0];
        topic = args[1];
        partitions = Integer.parseInt(args[2]);
        nextOffsets = new AtomicLongArray(partitions);
        sentAt = new AtomicLongArray(partitions);
        List<Member> members = Stream.generate(Member::new).limit(Integer.parseInt(args[3])).toList();
        members.forEach(Member::start);
        new Thread(() -> produce(Integer.parseInt(args[4]))).start();
        for (int left = Integer.parseInt(args[5]); left > 0; left--) join(members);
        Runtime.getRuntime().halt(0);
    }

    static void join(List<Member> members) throws InterruptedException {
        settle(members);
        // The newcomer's heartbeats are to fall anywhere between those of the others.
        Thread.sleep((long) (Math.random() * 5000));
        for (Member member : members) {
            member.longestWait.set(0);
            member.hasLost = false;
        }
        Member newcomer = new Member();
        newcomer.start();
        List<Member> all = Stream.concat(members.stream(), Stream.of(newcomer)).toList();
        settle(all);
        long ofUntouched = longestMs(members.stream().filter(member -> !member.hasLost));
        System.out.println("waits " + longestMs(all.stream()) + " " + ofUntouched);
        newcomer.isLeaving = true;
        newcomer.join();
    }

    static long longestMs(Stream<Member> members) {
        return members.mapToLong(member -> member.longestWait.get()).max().orElseThrow() / 1_000_000;
    }

    /** Waits until each member has its share, and every record that was sent by then is read. */
    static void settle(List<Member> members) throws InterruptedException {
        until("each member has its share", () -> {
            var owned = members.stream().mapToInt(member -> member.owned).summaryStatistics();
            return owned.getSum() == partitions && owned.getMax() - owned.getMin() <= 1;
        });
        long now = System.nanoTime();
        until("every partition is read", () -> IntStream.range(0, partitions).allMatch(at -> sentAt.get(at) > now));
    }

    static void until(String what, BooleanSupplier condition) throws InterruptedException {
        long limit = System.nanoTime() + STEP_LIMIT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > limit) throw new IllegalStateException("waited in vain until " + what);
            Thread.sleep(100);
        }
    }

    /** Sends to each partition in turn; a record's value is the time. */
    static void produce(int rate) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
        var producer = new KafkaProducer<>(config, new LongSerializer(), new LongSerializer());
        long start = System.nanoTime();
        for (long sent = 0; ; sent++) {
            LockSupport.parkNanos(start + sent * 1_000_000_000L / rate - System.nanoTime());
            producer.send(new ProducerRecord<>(topic, (int) (sent % partitions), null, System.nanoTime()));
        }
    }
}
