import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

/** Runs the tasks of test/harness/client-trials/tasks.ts. */
public class SlowLink {
  private static final ObjectMapper JSON = new ObjectMapper();
  private final JsonNode task;
  private final String topic;
  private final long pauseMs;
  private long sequence = 0;

  SlowLink(JsonNode task) {
    this.task = task;
    topic = task.path("topic").asText();
    pauseMs = task.path("pauseMs").asLong();
  }

  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) new Thread(new SlowLink(JSON.readTree(line))::run).start();
    System.exit(0);
  }

  void run() {
    while (true) {
      try {
        switch (task.get("verb").asText()) {
          case "produce" -> produce();
          case "consume" -> consume();
          case "transact" -> transact();
          case "list" -> list();
        }
      } catch (Exception error) {
        report("error", error.toString());
        pause(1000);
      }
    }
  }

  static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  void report(String kind, String detail) {
    var event = JSON.createObjectNode().put("task", task.get("name").asText()).put("atMs", System.currentTimeMillis());
    System.out.println(event.put("kind", kind).put("detail", detail));
  }

  /** The client has no callback for closed connections, so a thread polls its metric. */
  void watchConnections(Map<MetricName, ? extends Metric> metrics) {
    var name = metrics.keySet().stream().filter(one -> one.name().equals("connection-close-total")).findAny().get();
    var closed = metrics.get(name);
    new Thread(() -> {
      for (int reported = 0; metrics.containsKey(name); pause(200)) {
        for (; reported < (double) closed.metricValue(); reported++) report("disconnection", "");
      }
    }).start();
  }

  Map<String, Object> config(Map<String, Object> more) {
    var config = new HashMap<>(more);
    config.put("bootstrap.servers", task.get("bootstrap").asText());
    config.put("metadata.max.age.ms", task.get("metadataRefreshMs").asInt());
    if (task.has("requestTimeoutMs")) config.put("request.timeout.ms", task.get("requestTimeoutMs").asInt());
    for (var entry : task.path("config").properties()) config.put(entry.getKey(), entry.getValue().asText());
    return config;
  }

  KafkaProducer<String, String> producer(Map<String, Object> more) {
    var producer = new KafkaProducer<>(config(more), new StringSerializer(), new StringSerializer());
    watchConnections(producer.metrics());
    return producer;
  }

  KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> more) {
    return new KafkaConsumer<>(config(more), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  void produce() {
    try (var producer = producer(Map.of())) {
      for (; ; pause(pauseMs)) {
        var key = Long.toString(++sequence);
        for (int partition = 1; partition < task.get("partitions").asInt(); partition++) {
          producer.send(new ProducerRecord<>(topic, partition, null, ""));
        }
        producer.send(new ProducerRecord<>(topic, 0, key, ""), (metadata, error) -> {
          if (error == null) report("progress", key);
          else report("error", error.toString());
        });
      }
    }
  }

  void consume() {
    try (var consumer = consumer(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"))) {
      watchConnections(consumer.metrics());
      var indexes = IntStream.range(0, task.get("partitions").asInt());
      consumer.assign(indexes.mapToObj(index -> new TopicPartition(topic, index)).toList());
      while (true) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.key() != null) report("progress", new String(record.key()));
        }
      }
    }
  }

  void transact() {
    try (var consumer = consumer(Map.of("group.id", task.get("group").asText()));
        var producer = producer(Map.of("transactional.id", task.get("transactionalId").asText()))) {
      producer.initTransactions();
      while (true) {
        var key = Long.toString(++sequence);
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, 0, key, ""));
        var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(sequence));
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        pause(pauseMs);
        producer.commitTransaction();
        report("progress", key);
      }
    }
  }

  void list() throws Exception {
    try (var admin = Admin.create(config(Map.of()))) {
      watchConnections(admin.metrics());
      for (; ; pause(pauseMs)) {
        admin.listGroups(new ListGroupsOptions().timeoutMs(task.get("callTimeoutMs").asInt())).all().get();
        report("progress", "");
      }
    }
  }
}
