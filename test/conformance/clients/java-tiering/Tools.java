import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.consumer.ConsoleConsumer;

/**
 * Runs Kafka's tools in one JVM, because a JVM for each call would take minutes. Each input line is a JSON array with
 * a main class or a verb, and its arguments. Each output line is a JSON object with the exit code and the output.
 */
public class Tools {
    /** Ten records fill a segment of 1 MiB. */
    private static final String VALUE = "x".repeat(100_000);
    private static Integer exitCode;

    private static class Exited extends Error {}

    public static void main(String[] ignored) throws Exception {
        PrintStream responses = System.out;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        System.setErr(new PrintStream(err, true));
        Exit.setExitProcedure((code, message) -> {
            if (exitCode == null) exitCode = code;
            throw new Exited();
        });
        ObjectMapper json = new ObjectMapper();
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = requests.readLine()) != null; ) {
            String[] words = json.readValue(line, String[].class);
            out.reset();
            err.reset();
            System.setOut(new PrintStream(out, true));
            exitCode = null;
            try {
                run(words[0], Arrays.copyOfRange(words, 1, words.length));
            } catch (Throwable thrown) {
                Throwable cause = thrown instanceof InvocationTargetException ? thrown.getCause() : thrown;
                if (!(cause instanceof Exited)) cause.printStackTrace();
                if (exitCode == null) exitCode = 1;
            }
            int code = exitCode == null ? 0 : exitCode;
            responses.println(json.writeValueAsString(Map.of("code", code, "out", "" + out, "err", "" + err)));
        }
        Runtime.getRuntime().halt(0);
    }

    private static void run(String name, String[] args) throws Exception {
        switch (name) {
            case "produce" -> produce(args[0], args[1], args[2], args[3].split(","));
            case "offsetsForTimes" -> offsetsForTimes(args[0], args[1], Long.parseLong(args[2]));
            case "poll" -> poll(args[0], args[1], Long.parseLong(args[2]));
            default -> {
                // The console consumer counts --max-messages in a static field.
                Field count = ConsoleConsumer.class.getDeclaredField("messageCount");
                count.setAccessible(true);
                count.setInt(null, 0);
                Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) args);
            }
        }
    }

    /** One batch for each timestamp. The outcome is plain, commit or abort. */
    private static void produce(String bootstrap, String topic, String outcome, String[] timestamps) throws Exception {
        boolean isTransactional = !outcome.equals("plain");
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "linger.ms", 0));
        if (isTransactional) config.put("transactional.id", topic);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            if (isTransactional) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            for (String timestamp : timestamps) {
                producer.send(new ProducerRecord<>(topic, 0, Long.parseLong(timestamp), outcome, VALUE)).get();
            }
            if (outcome.equals("commit")) producer.commitTransaction();
            if (outcome.equals("abort")) producer.abortTransaction();
        }
    }

    private static KafkaConsumer<String, String> consumer(String bootstrap) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "none");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static void offsetsForTimes(String bootstrap, String topic, long timestamp) {
        try (var consumer = consumer(bootstrap)) {
            System.out.println(consumer.offsetsForTimes(Map.of(new TopicPartition(topic, 0), timestamp)));
        }
    }

    /** Prints the first record from the offset on. */
    private static void poll(String bootstrap, String topic, long offset) {
        try (var consumer = consumer(bootstrap)) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            var record = consumer.poll(Duration.ofSeconds(30)).iterator().next();
            System.out.println(record.offset() + " " + record.leaderEpoch() + " " + record.value().equals(VALUE));
        }
    }
}
