import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Counts words exactly once, through a repartition topic and a changelog topic that Kafka Streams creates. Each input
 * record is one word, and gives one output record in JSON. Runs until its standard input ends.
 *
 * Usage: RunningCounts CLIENT_PROPERTIES BOOTSTRAP APPLICATION_ID INPUT_TOPIC OUTPUT_TOPIC STATE_DIRECTORY
 */
public class RunningCounts {
    public static void main(String[] args) throws Exception {
        var config = new Properties();
        try (var settings = Files.newBufferedReader(Path.of(args[0]))) {
            config.load(settings);
        }
        config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[1]);
        config.put(StreamsConfig.APPLICATION_ID_CONFIG, args[2]);
        config.put(StreamsConfig.STATE_DIR_CONFIG, args[5]);
        config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        // A cache would merge updates, and the reader could not tell a merged update from a lost one.
        config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        // The default of 10 seconds is too short for a busy test machine.
        config.put(StreamsConfig.producerPrefix("transaction.timeout.ms"), 60_000);

        var builder = new StreamsBuilder();
        builder.<String, String>stream(args[3])
            .groupBy((_, word) -> word)
            .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
            .toStream()
            .mapValues((word, count) -> "{\"word\":\"%s\",\"count\":%d}".formatted(word, count))
            .to(args[4]);

        var streams = new KafkaStreams(builder.build(), config);
        streams.setStateListener((state, _) -> System.out.println(state));
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(streams.close(Duration.ofSeconds(30)) ? 0 : 1);
    }
}
