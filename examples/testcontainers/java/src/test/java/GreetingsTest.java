import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

class GreetingsTest {
  private static final String IMAGE = System.getenv().getOrDefault("TIDEMARK_IMAGE", "docker.io/local/tidemark:0.8.0");

  /** Testcontainers' own class needs the development image. */
  @Test
  void aCommittedGreetingArrivesWithKafkaContainer() {
    var image = DockerImageName.parse(IMAGE + "-dev").asCompatibleSubstituteFor("apache/kafka");
    try (var kafka = new KafkaContainer(image)) {
      kafka.start();
      exchangeGreeting(kafka.getBootstrapServers());
    }
  }

  @Test
  void aCommittedGreetingArrives() {
    try (var tidemark = new TidemarkContainer(IMAGE)) {
      tidemark.start();
      exchangeGreeting(tidemark.getBootstrapServers());
    }
  }

  private static void exchangeGreeting(String servers) {
    Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers, "transactional.id", "greeter");
    try (var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("greetings", "hello"));
      producer.commitTransaction();
    }

    Map<String, Object> consumerConfig = Map.of(
        "bootstrap.servers", servers,
        "group.id", "test",
        "auto.offset.reset", "earliest",
        "isolation.level", "read_committed");
    try (var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("greetings"));
      assertEquals("hello", consumer.poll(Duration.ofSeconds(60)).iterator().next().value());
    }
  }
}
