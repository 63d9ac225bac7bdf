"""The mix through librdkafka: one producer and two consumer groups, which stay connected between rounds.

Usage: mix.py SETTINGS-JSON TOPIC RECORD-BYTES. bench/workloads/mix-client.ts defines the input and the output.
"""
import json
import os
import struct
import sys
import threading
import time
import traceback

from confluent_kafka import Consumer, Producer

GROUPS = 2
POLL_RECORDS = 100
SEQUENCE = struct.Struct(">q")


def fail(message):
    print(message, file=sys.stderr, flush=True)
    os._exit(1)


class Round:
    def __init__(self, first, rate, count):
        self.first, self.rate, self.count = first, rate, count
        self.latencies = [[None] * count for _ in range(GROUPS)]
        self.missing = [count] * GROUPS
        self.complete = [threading.Event() for _ in range(GROUPS)]
        self.start = time.monotonic()

    def due(self, index):
        return self.start + index / self.rate

    def receive(self, group, sequence):
        index = sequence - self.first
        if index < 0 or self.latencies[group][index] is not None:
            fail(f"group {group} received record {sequence} twice")
        self.latencies[group][index] = round((time.monotonic() - self.due(index)) * 1e6)
        self.missing[group] -= 1
        if self.missing[group] == 0:
            self.complete[group].set()


def consume(group):
    consumer = Consumer({**settings, "group.id": f"{topic}-{group}", "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error() is None:
            current.receive(group, SEQUENCE.unpack_from(message.value())[0])
        else:
            # librdkafka retries. If a record is missing, the round does not end.
            print(f"group {group}: {message.error()}", file=sys.stderr, flush=True)


settings, topic, record_bytes = json.loads(sys.argv[1]), sys.argv[2], int(sys.argv[3])
producer = Producer({
    **settings,
    "acks": "all",
    "enable.idempotence": True,
    "compression.type": "lz4",
    "linger.ms": 5,
    "queue.buffering.max.messages": 0,  # no limit: an overloaded system must not end the round
    "sticky.partitioning.linger.ms": 0,
    "delivery.report.only.error": True,
    "on_delivery": lambda error, _message: fail(f"a record was not delivered: {error}"),
})
payload = os.urandom(record_bytes // 2).ljust(record_bytes - SEQUENCE.size, b"\0")
current = Round(0, 1, 0)
threading.excepthook = lambda thrown: fail("".join(traceback.format_exception(*thrown[:3])))
for number in range(GROUPS):
    threading.Thread(target=consume, args=[number], daemon=True).start()
for line in sys.stdin:
    current = Round(current.first + current.count, *map(int, line.split()))
    for at in range(current.count):
        early = current.due(at) - time.monotonic()
        if early > 0:
            time.sleep(early)
        producer.produce(topic, SEQUENCE.pack(current.first + at) + payload)
        # A record stays in the producer's queue until its delivery report has been polled.
        if at % POLL_RECORDS == 0:
            producer.poll(0)
    while not all(event.wait(1) for event in current.complete):
        producer.poll(0)
    print(json.dumps(current.latencies), flush=True)
os._exit(0)
