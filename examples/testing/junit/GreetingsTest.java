import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Needs JUnit 6, kafka-clients, and `npm install --save-dev ./tidemark-VERSION.tgz` in the build directory. */
class GreetingsTest {
  private static TidemarkCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TidemarkCluster();
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @Test
  void aGreetingIsAcknowledged() throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", cluster.bootstrapServers);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      assertEquals(0, producer.send(new ProducerRecord<>("greetings", "hello")).get().offset());
    }
  }
}
