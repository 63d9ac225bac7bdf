/* The capacity workload through librdkafka. bench/capacity/driver.ts defines the input and the output. */
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { GROUPS = 2, RECORD_BYTES = 1024, TICK_US = 1000, LATENESS_US_MAX = 1000000 };

#define FAIL(...) (fprintf(stderr, __VA_ARGS__), _exit(1))

struct round {
  long first, rate, count, backlog_max, start_us;
  uint32_t *latencies[GROUPS]; /* 0 until the record is received */
  atomic_long received[GROUPS];
};

static struct round *_Atomic current;
static const char *topic;

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static long due_us(const struct round *round, long index) { return round->start_us + index * 1000000 / round->rate; }

static long delivered(struct round *round) {
  long one = round->received[0], other = round->received[1];
  return one < other ? one : other;
}

static void set(rd_kafka_conf_t *config, const char *key, const char *value) {
  char error[512];
  if (rd_kafka_conf_set(config, key, value, error, sizeof error) != RD_KAFKA_CONF_OK) FAIL("%s\n", error);
}

static rd_kafka_t *new_client(rd_kafka_type_t type, rd_kafka_conf_t *config) {
  set(config, "bootstrap.servers", getenv("BOOTSTRAP"));
  set(config, "socket.nagle.disable", "true");
  if (getenv("CA") != NULL) {
    set(config, "security.protocol", "SASL_SSL");
    set(config, "ssl.ca.pem", getenv("CA"));
    set(config, "sasl.mechanism", "SCRAM-SHA-256");
    set(config, "sasl.username", getenv("USERNAME"));
    set(config, "sasl.password", getenv("PASSWORD"));
  }
  char error[512];
  rd_kafka_t *client = rd_kafka_new(type, config, error, sizeof error);
  if (client == NULL) FAIL("%s\n", error);
  return client;
}

static void receive(long group, const rd_kafka_message_t *message) {
  struct round *round = current;
  long sequence;
  if (message->len != RECORD_BYTES) FAIL("group %ld received a record of %zu bytes\n", group, message->len);
  memcpy(&sequence, message->payload, sizeof sequence);
  long index = sequence - round->first;
  if (index >= round->count) FAIL("group %ld received a record that was not produced\n", group);
  if (index < 0 || round->latencies[group][index] != 0) FAIL("group %ld received record %ld twice\n", group, sequence);
  long latency_us = now_us() - due_us(round, index);
  round->latencies[group][index] = latency_us > 0 ? latency_us : 1;
  round->received[group]++;
}

static void *consume(void *argument) {
  long group = (long)argument;
  char group_id[300];
  snprintf(group_id, sizeof group_id, "%s-%ld", topic, group);
  rd_kafka_conf_t *config = rd_kafka_conf_new();
  set(config, "group.id", group_id);
  set(config, "auto.offset.reset", "earliest");
  /* By default, a full queue pauses fetching for a second, which would make the client the limit. */
  set(config, "fetch.queue.backoff.ms", "10");
  rd_kafka_t *consumer = new_client(RD_KAFKA_CONSUMER, config);
  rd_kafka_poll_set_consumer(consumer);
  rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
  if (rd_kafka_subscribe(consumer, topics)) FAIL("cannot subscribe to %s\n", topic);
  for (;;) {
    rd_kafka_message_t *message = rd_kafka_consumer_poll(consumer, 1000);
    if (message == NULL) continue;
    /* The client retries. If a record is missing, the round does not end. */
    if (message->err) fprintf(stderr, "group %ld: %s\n", group, rd_kafka_message_errstr(message));
    else receive(group, message);
    rd_kafka_message_destroy(message);
  }
  return NULL;
}

static void on_failed_delivery(rd_kafka_t *, const rd_kafka_message_t *message, void *) {
  FAIL("a record was not delivered: %s\n", rd_kafka_err2str(message->err));
}

static void tick(rd_kafka_t *producer) {
  rd_kafka_poll(producer, 0);
  usleep(TICK_US);
}

static uint32_t produce(struct round *round, rd_kafka_t *producer, rd_kafka_topic_t *handle) {
  long partitions = atol(getenv("PARTITIONS")), sent = 0;
  char payload[RECORD_BYTES];
  for (int at = 0; at < RECORD_BYTES; at++) payload[at] = rand();
  while (sent < round->count) {
    long now = now_us(), due = due_us(round, sent), sequence = round->first + sent;
    if (now > due_us(round, round->count) && now > due + LATENESS_US_MAX) break;
    if (now < due || sent - delivered(round) >= round->backlog_max) {
      tick(producer);
      continue;
    }
    memcpy(payload, &sequence, sizeof sequence);
    if (rd_kafka_produce(handle, sequence % partitions, RD_KAFKA_MSG_F_COPY, payload, RECORD_BYTES, NULL, 0, NULL))
      FAIL("cannot produce: %s\n", rd_kafka_err2str(rd_kafka_last_error()));
    sent++;
  }
  return sent;
}

int main(void) {
  topic = getenv("TOPIC");
  rd_kafka_conf_t *config = rd_kafka_conf_new();
  set(config, "acks", "all");
  set(config, "enable.idempotence", "true");
  set(config, "linger.ms", "5");
  set(config, "queue.buffering.max.messages", "0");
  set(config, "delivery.report.only.error", "true");
  rd_kafka_conf_set_dr_msg_cb(config, on_failed_delivery);
  rd_kafka_t *producer = new_client(RD_KAFKA_PRODUCER, config);
  rd_kafka_topic_t *handle = rd_kafka_topic_new(producer, topic, NULL);
  current = calloc(1, sizeof(struct round));
  pthread_t thread;
  for (long group = 0; group < GROUPS; group++) pthread_create(&thread, NULL, consume, (void *)group);
  for (long first = 0;;) {
    /* Rounds are never freed, because a late duplicate may still refer to one. */
    struct round *round = calloc(1, sizeof *round);
    if (scanf("%ld %ld %ld", &round->rate, &round->count, &round->backlog_max) != 3) _exit(0);
    for (int group = 0; group < GROUPS; group++) round->latencies[group] = calloc(round->count, sizeof(uint32_t));
    round->first = first;
    round->start_us = now_us();
    current = round;
    uint32_t sent = produce(round, producer, handle);
    while (delivered(round) < sent) tick(producer);
    fwrite(&sent, sizeof sent, 1, stdout);
    for (int group = 0; group < GROUPS; group++) fwrite(round->latencies[group], sizeof(uint32_t), sent, stdout);
    fflush(stdout);
    first += sent;
  }
}
