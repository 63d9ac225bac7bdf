"""kafka-python, told what to do by test/harness/clients/driver.ts."""

import os
import sys

sys.path.insert(0, os.environ["DRIVERS"])

from kafka import ConsumerRebalanceListener, KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType
from kafka.coordinator.assignors.cooperative_sticky import CooperativeStickyAssignor
from python_driver import drive, say, text_of, to_end, values_of

POLL_MS = 200
ASSIGNORS = {"cooperative-sticky": CooperativeStickyAssignor}


def common(task):
    config = {"bootstrap_servers": task["bootstrap"].split(",")}
    if "access" in task:
        access = task["access"]
        config["security_protocol"] = "SASL_SSL"
        config["ssl_cafile"] = access["authorities"]
        config["sasl_mechanism"] = access["mechanism"]
        config["sasl_plain_username"] = access["username"]
        config["sasl_plain_password"] = access["password"]
    return config


def producer_of(task):
    codec = task.get("codec", "none")
    return KafkaProducer(
        **common(task),
        acks="all",
        compression_type=None if codec == "none" else codec,
        enable_idempotence=task["idempotent"],
        retries=1_000_000,
        delivery_timeout_ms=200_000,
        linger_ms=0 if codec == "none" else 20,
    )


def consumer_of(task, group):
    more = {}
    if "instance" in task:
        more["group_instance_id"] = task["instance"]
    if "rack" in task:
        more["client_rack"] = task["rack"]
        # It ignores a redirect to a follower that has returned, until its next periodic metadata refresh.
        more["metadata_max_age_ms"] = 10_000
    if "assignor" in task:
        more["partition_assignment_strategy"] = [ASSIGNORS[task["assignor"]]]
    return KafkaConsumer(
        **common(task),
        group_id=group,
        auto_offset_reset=task.get("reset", "earliest"),
        enable_auto_commit=task.get("commits") == "automatic",
        isolation_level="read_committed",
        **more,
    )


def write(task):
    producer = producer_of(task)
    sent = [producer.send(task["topic"], value, partition=0) for value in values_of(task)]
    for each in sent:
        each.get(200)
    producer.close()


def read(task):
    consumer = consumer_of(task, None)
    partition = TopicPartition(task["topic"], 0)
    consumer.assign([partition])
    if "sinceMs" in task:
        consumer.seek(partition, consumer.offsets_for_times({partition: task["sinceMs"]})[partition].offset)
    else:
        consumer.seek_to_beginning(partition)
    left = task["count"]
    while left > 0:
        for record in consumer.poll(POLL_MS).get(partition, [])[:left]:
            say(key=text_of(record.key), value=text_of(record.value))
            left -= 1
    consumer.close()


class Told(ConsumerRebalanceListener):
    def __init__(self):
        self.owned = set()

    def on_partitions_revoked(self, revoked):
        self.owned.difference_update(each.partition for each in revoked)
        say(owns=sorted(self.owned))

    def on_partitions_assigned(self, assigned):
        self.owned.update(each.partition for each in assigned)
        say(owns=sorted(self.owned))


def member(task):
    end = to_end()
    consumer = consumer_of(task, task["group"])
    commits_itself = task.get("commits") == "automatic"
    consumer.subscribe([task["topic"]], listener=Told())
    while not end.is_set():
        polled = consumer.poll(POLL_MS)
        for records in polled.values():
            for record in records:
                say(value=record.value.decode())
        # Not when partitions are revoked: its callbacks run in the loop that a commit waits for.
        if polled and not commits_itself:
            consumer.commit()
    consumer.close(autocommit=commits_itself)


def stream(task):
    end = to_end()
    producer = producer_of(task)
    acked = 0
    while not end.is_set():
        producer.send(task["topic"], str(acked).encode(), partition=0).get(200)
        acked += 1
        say(acked=acked)
    producer.close()


def admin_of(task):
    return KafkaAdminClient(**common(task))


def make(task):
    admin = admin_of(task)
    topic = task["topic"]
    options = {"num_partitions": 2, "replication_factor": 3, "configs": {"retention.ms": "3600000"}}
    admin.create_topics({topic: options})
    admin.create_partitions({topic: 4})
    admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs={"retention.ms": "7200000"})])
    described = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
    [metadata] = admin.describe_topics([topic])
    seen = {
        "isListed": topic in admin.list_topics(),
        "partitions": len(metadata["partitions"]),
        "retentionMs": value_in(described, topic, "retention.ms"),
    }
    say(seen=seen)
    admin.close()


def value_in(described, topic, name):
    return described["topic"][topic][name]["value"]


def create(task):
    admin = admin_of(task)
    admin.create_topics({task["topic"]: {"num_partitions": 1, "replication_factor": 3, "configs": task["config"]}})
    admin.close()


def put(task):
    producer = producer_of({**task, "idempotent": False})
    for key, value in task["pairs"]:
        bytes_or_none = None if value is None else value.encode()
        producer.send(task["topic"], bytes_or_none, key.encode(), partition=0).get(200)
    producer.close()


def in_transaction(task, fill):
    """Has `fill` write to the topic, and ends the transaction as it is told to."""
    producer = KafkaProducer(**common(task), transactional_id=task["topic"])
    producer.init_transactions()
    producer.begin_transaction()
    fill(producer)
    # It would drop what it has not sent yet, if it is to abort.
    producer.flush()
    if task["isCommitted"]:
        producer.commit_transaction()
    else:
        producer.abort_transaction()
    producer.close()


def transact(task):
    def fill(producer):
        for value in values_of(task):
            producer.send(task["topic"], value, partition=0)

    in_transaction(task, fill)


def copy(task):
    consumer = consumer_of(task, task["group"])
    consumer.subscribe([task["from"]])
    partition = TopicPartition(task["from"], 0)
    read = []
    while len(read) < task["count"]:
        read += consumer.poll(POLL_MS, max_records=task["count"] - len(read)).get(partition, [])

    def fill(producer):
        for record in read:
            producer.send(task["topic"], record.value, partition=0)
        offsets = {partition: OffsetAndMetadata(read[-1].offset + 1, "", -1)}
        producer.send_offsets_to_transaction(offsets, consumer.group_metadata())

    in_transaction(task, fill)
    consumer.close(autocommit=False)


def drop(task):
    admin = admin_of(task)
    admin.delete_topics([task["topic"]])
    admin.close()


drive(
    {
        "write": write,
        "read": read,
        "create": create,
        "put": put,
        "member": member,
        "stream": stream,
        "make": make,
        "drop": drop,
        "transact": transact,
        "copy": copy,
    }
)
