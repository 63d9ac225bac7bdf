import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/**
 * A listener of Spring's that copies one topic to another in transactions, and has some of them rolled back. Usage:
 * BOOTSTRAP INPUT OUTPUT, a folder that it does not need, and a file with settings where it has to log in. Runs until
 * it is killed.
 */
public class SpringCopier {
    static int batches = 0;

    public static void main(String[] args) throws Exception {
        Properties login = new Properties();
        if (args.length > 4) login.load(Files.newBufferedReader(Path.of(args[4])));
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", args[0]));
        login.forEach((name, value) -> config.put((String) name, value));
        String output = args[2];

        var producers = new DefaultKafkaProducerFactory<>(config, new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix(output + "-");
        var template = new KafkaTemplate<>(producers);

        ContainerProperties listening = new ContainerProperties(args[1]);
        listening.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        listening.setMessageListener((BatchMessageListener<String, String>) records -> {
            for (var record : records) template.send(output, record.partition(), null, record.value());
            template.flush();
            if (++batches % 10 == 0) throw new IllegalStateException("every tenth transaction is rolled back");
        });

        config.putAll(Map.of(
            "group.id", output, "auto.offset.reset", "earliest", "isolation.level", "read_committed",
            "max.poll.records", 50, "session.timeout.ms", 10_000));
        var consumers = new DefaultKafkaConsumerFactory<>(config, new StringDeserializer(), new StringDeserializer());
        new KafkaMessageListenerContainer<>(consumers, listening).start();
    }
}
