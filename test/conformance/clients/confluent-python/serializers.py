"""The serializers of confluent-kafka-python, with the tasks of test/conformance/serializer.ts."""

import json
import sys
from base64 import b64decode, b64encode

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pool, json_format, message_factory, timestamp_pb2  # noqa: F401

HEADER = "__value_schema_id"
session = json.loads(sys.argv[1])

# What generated code does when it is imported.
for descriptor in session["descriptors"]:
    file = descriptor_pool.Default().AddSerializedFile(b64decode(descriptor))
Tide = message_factory.GetMessageClass(file.message_types_by_name["Tide"])


def new_client():
    config = {"url": session["url"], "max.retries": 0, "timeout": 30}
    if access := session.get("access"):
        config["ssl.ca.location"] = access["authorities"]
        config["basic.auth.user.info"] = f"{access['username']}:{access['password']}"
    return SchemaRegistryClient(config)


def register(client, task):
    schema = Schema.from_dict(task["schema"])
    client.register_schema(task["subject"], schema)
    return {"version": new_client().lookup_schema(task["subject"], schema).version}


def serialize(client, task):
    schema, value = Schema.from_dict(task["schema"]), task["value"]
    config = {"auto.register.schemas": task["mode"] == "register", "use.latest.version": task["mode"] == "latest"}
    if task["hasIdInHeader"]:
        config["schema.id.serializer"] = header_schema_id_serializer
    if schema.schema_type == "AVRO":
        serializer = AvroSerializer(client, schema, conf=config)
    elif schema.schema_type == "JSON":
        serializer = JSONSerializer(schema, client, conf=config)
    else:
        serializer, value = ProtobufSerializer(Tide, client, config), json_format.ParseDict(value, Tide())
    headers = {}
    record = {"payload": serializer(value, SerializationContext(task["topic"], MessageField.VALUE, headers))}
    if HEADER in headers:
        record["header"] = headers[HEADER]
    return {name: b64encode(data).decode() for name, data in record.items()}


def deserialize(client, task):
    headers = {HEADER: b64decode(task["header"])} if "header" in task else {}
    record = b64decode(task["payload"]), SerializationContext(task["topic"], MessageField.VALUE, headers)
    if task["format"] == "AVRO":
        return {"value": AvroDeserializer(client)(*record)}
    if task["format"] == "JSON":
        return {"value": JSONDeserializer(None, schema_registry_client=client)(*record)}
    return {"value": json_format.MessageToDict(ProtobufDeserializer(Tide, schema_registry_client=client)(*record))}


VERBS = {"register": register, "serialize": serialize, "deserialize": deserialize}
for line in sys.stdin:
    task = json.loads(line)
    print(json.dumps(VERBS[task["verb"]](new_client(), task)), flush=True)
