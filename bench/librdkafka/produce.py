"""Produces at full speed through librdkafka, and prints the acknowledged records of each second.

Usage: produce.py BOOTSTRAP TOPIC RECORD-BYTES BATCH-BYTES LINGER-MS. Exits with 1 if a record is not delivered.
"""
import os
import sys
import time

from confluent_kafka import Producer


def on_failure(error, _message):
    print(f"a record was not delivered: {error}", file=sys.stderr, flush=True)
    os._exit(1)


bootstrap, topic, record_bytes, batch_bytes, linger_ms = sys.argv[1:]
producer = Producer({
    "bootstrap.servers": bootstrap,
    "acks": "all",
    "batch.size": batch_bytes,
    "linger.ms": linger_ms,
    # These two are the defaults of the Java producer.
    "enable.idempotence": True,
    "queue.buffering.max.kbytes": 32768,
    "delivery.report.only.error": True,
    "on_delivery": on_failure,
})
value = os.urandom(int(record_bytes))
queued = reported = 0
report_at = time.monotonic() + 1
while True:
    try:
        for _ in range(500):
            producer.produce(topic, value)
            queued += 1
    except BufferError:
        time.sleep(0.005)
    producer.poll(0)
    if time.monotonic() >= report_at:
        # The length of a producer is the number of its records that are not acknowledged yet.
        acknowledged = max(reported, queued - len(producer))
        print(f"{acknowledged - reported} records sent, by librdkafka", flush=True)
        reported = acknowledged
        report_at = time.monotonic() + 1
