"""Runs the tasks of test/harness/client-trials/tasks.ts."""
import itertools
import json
import logging
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

sequence = itertools.count(1)


def report(task: dict, kind: str, detail: object = "") -> None:
    event = {"task": task["name"], "atMs": int(time.time() * 1000), "kind": kind, "detail": str(detail)}
    # One write for each line, because all threads share the output.
    os.write(1, f"{json.dumps(event)}\n".encode())


def config(task: dict) -> dict:
    # Only the debug log has every closed connection.
    def on_log(line: logging.LogRecord) -> None:
        if "changed state UP -> DOWN" in line.getMessage():
            report(task, "disconnection", line.getMessage())

    logger = logging.Logger(task["name"])
    logger.addFilter(on_log)
    return {
        "bootstrap.servers": task["bootstrap"],
        "topic.metadata.refresh.interval.ms": task["metadataRefreshMs"],
        "debug": "broker",
        "logger": logger,
        **({"socket.timeout.ms": task["requestTimeoutMs"]} if "requestTimeoutMs" in task else {}),
        **task.get("config", {}),
    }


def pause(task: dict, client: Producer | AdminClient) -> None:
    """Serves the client's callbacks meanwhile."""
    end = time.monotonic() + task["pauseMs"] / 1000
    while (left := end - time.monotonic()) > 0.001:
        client.poll(left)


def produce(task: dict) -> None:
    def on_delivery(error, record) -> None:
        report(task, "error" if error else "progress", error or record.key().decode())

    producer = Producer({**config(task), "enable.idempotence": True})
    while True:
        for partition in range(1, task["partitions"]):
            producer.produce(task["topic"], b"", partition=partition)
        producer.produce(task["topic"], b"", str(next(sequence)), partition=0, on_delivery=on_delivery)
        pause(task, producer)


def consume(task: dict) -> None:
    consumer = Consumer({**config(task), "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(task["topic"], index, 0) for index in range(task["partitions"])])
    while True:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error():
            report(task, "error", record.error())
        elif record.key() is not None:
            report(task, "progress", record.key().decode())


def transact(task: dict) -> None:
    consumer = Consumer({"group.id": task["group"], "log_level": 0})
    group = consumer.consumer_group_metadata()
    consumer.close()
    producer = Producer({**config(task), "transactional.id": task["transactionalId"]})
    producer.init_transactions()
    for key in sequence:
        producer.begin_transaction()
        producer.produce(task["topic"], b"", str(key), partition=0)
        producer.send_offsets_to_transaction([TopicPartition(task["topic"], 0, key)], group)
        pause(task, producer)
        producer.commit_transaction()
        report(task, "progress", key)


def list_groups(task: dict) -> None:
    admin = AdminClient(config(task))
    while True:
        result = admin.list_consumer_groups(request_timeout=task["callTimeoutMs"] / 1000).result()
        admin.poll(0)
        if result.errors:
            raise KafkaException(result.errors[0])
        report(task, "progress")
        pause(task, admin)


def run(task: dict) -> None:
    verb = {"produce": produce, "consume": consume, "transact": transact, "list": list_groups}[task["verb"]]
    while True:
        try:
            verb(task)
        except Exception as error:
            report(task, "error", error)
            time.sleep(1)


for text in sys.stdin:
    threading.Thread(target=run, args=(json.loads(text),), daemon=True).start()
os._exit(0)
