import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Scanner;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A job of Flink's that copies one topic to another exactly once, from its last checkpoint on. Usage: BOOTSTRAP INPUT
 * OUTPUT, the folder of the checkpoints, and a file with settings where it has to log in. A line of input stops it with
 * a savepoint. The system property `sink` gives the sink a new uid and transactional prefix, for a move to a mirror.
 */
public class FlinkCopier {
    public static void main(String[] args) throws Exception {
        Properties client = new Properties();
        if (args.length > 4) client.load(Files.newBufferedReader(Path.of(args[4])));
        client.put("bootstrap.servers", args[0]);
        String output = args[2];
        Path checkpoints = Path.of(args[3]);
        String sinkName = System.getProperty("sink", output);

        Configuration config = Configuration.fromMap(Map.of(
            "execution.checkpointing.interval", "500 ms",
            "execution.checkpointing.dir", checkpoints.toUri().toString(),
            "io.tmp.dirs", checkpoints.toString(),
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            // A restart of the job would hide an error that a broker has answered.
            "restart-strategy.type", "none"));
        lastIn(checkpoints).ifPresent(last -> config.setString("execution.state-recovery.path", last.toString()));
        // The savepoint has the state of the old sink.
        if (!sinkName.equals(output)) config.setString("execution.state-recovery.ignore-unclaimed-state", "true");

        KafkaSource<String> source = KafkaSource.<String>builder()
            .setProperties(client)
            .setTopics(args[1])
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
            .setKafkaProducerConfig(client)
            .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                .setTopic(output).setValueSerializationSchema(new SimpleStringSchema()).build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(sinkName)
            // Flink's default of an hour is more than brokers allow, Kafka's too.
            .setProperty("transaction.timeout.ms", "900000")
            .build();

        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1, config);
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "input").uid("input")
            .map(FlinkCopier::slowly)
            .sinkTo(sink).uid(sinkName);
        JobClient running = job.executeAsync();
        Thread stopper = new Thread(() -> {
            if (!new Scanner(System.in).hasNextLine()) return;
            running.stopWithSavepoint(false, checkpoints.toUri().toString(), SavepointFormatType.CANONICAL);
        });
        stopper.setDaemon(true);
        stopper.start();
        running.getJobExecutionResult().get();
    }

    /** Spreads the input over many checkpoints. */
    static String slowly(String value) throws InterruptedException {
        Thread.sleep(2);
        return value;
    }

    static Optional<Path> lastIn(Path checkpoints) throws IOException {
        try (var files = Files.walk(checkpoints)) {
            return files.filter(file -> file.endsWith("_metadata"))
                .max(Comparator.comparingLong(file -> file.toFile().lastModified()));
        }
    }
}
