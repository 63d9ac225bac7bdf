"""check.py SEED CASES ENCODER...: compares the encoder with Confluent's serializers, through its deserializers."""
import base64
import io
import json
import subprocess
import sys
from collections import Counter
from random import Random

import fastavro
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext, SerializationError
from google.protobuf import json_format
from google.protobuf.message import DecodeError

from bounds import AVRO_BOUNDS, PROTOBUF_BOUNDS, holder_of
from generators import avro_record, json_schema, json_value, protobuf_message

CONTEXT = SerializationContext("t", MessageField.VALUE)
SHOWN_MAX = 20
PRINT_OPTIONS = ["preserving_proto_field_name", "use_integers_for_enums", "always_print_fields_with_no_presence"]
encoder = subprocess.Popen(sys.argv[3:], stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
registry = SchemaRegistryClient.new_client({"url": "mock://"})


def encode(form, stored, **request):
    schema_id = int.from_bytes(stored[1:5], "big")
    text = registry.get_schema(schema_id).schema_str
    schema = {"id": schema_id, "format": form, "texts": [text], "names": [""]}
    print(json.dumps({"schema": schema, **request}), file=encoder.stdin, flush=True)
    result = json.loads(encoder.stdout.readline())
    return bytes.fromhex(result["hex"]) if "hex" in result else None, {**result, "theirs": stored.hex(), "schema": text}


def avro_json(schema, value):
    printed = io.StringIO()
    fastavro.json_writer(printed, schema, [value])
    return printed.getvalue()


def check_avro_json(random):
    schema, generate = avro_record(random, 0)
    value, _ = generate()
    stored = AvroSerializer(registry, json.dumps(schema))(value, CONTEXT)
    ours, details = encode("Avro", stored, json=avro_json(schema, value), isAvroJson=True)
    assert ours == stored, details
    return "records in Avro's JSON encoding"


def check_avro(random):
    schema, generate = avro_record(random, 0)
    # Confluent's deserializer rejects an empty payload, which a record of nulls has.
    schema["fields"].append({"name": "omitted", "type": "int", "default": 7})
    value, named_json = generate()
    stored = AvroSerializer(registry, json.dumps(schema))(value, CONTEXT)
    read = AvroDeserializer(registry, return_record_name=True)
    for request in ({"json": named_json}, {"storedHex": stored.hex()}):
        ours, details = encode("Avro", stored, **request)
        if "storedHex" in request and "matches several branches" in details.get("error", ""):
            return "Avro records that need named branches"
        assert repr(read(ours, CONTEXT)) == repr(read(stored, CONTEXT)), details
        # Python has one type for int and long, so only the bytes show the branch.
        assert ours == stored, details
    return "Avro records"


def check_protobuf(random):
    message, has_maps = protobuf_message(random)
    stored = ProtobufSerializer(type(message), registry)(message, CONTEXT)
    options = {name: random.random() < 0.3 for name in PRINT_OPTIONS}
    printed = {"json": json_format.MessageToJson(message, **options), "message": message.DESCRIPTOR.full_name}
    for request in ({"storedHex": stored.hex()}, printed):
        ours, details = encode("Protobuf", stored, **request)
        assert ours is not None and not details["warnings"], details
        assert ProtobufDeserializer(type(message))(ours, CONTEXT) == message, details
        # The order of map entries is undefined.
        assert len(ours) == len(stored) if has_maps else ours == stored, details
    return "Protobuf records"


def check_json(random):
    text, value = json.dumps(json_schema(random)), json.dumps(json_value(random, 0))
    schema_id = registry.register_schema("t-value", Schema(text, "JSON"))
    stored = b"\0" + schema_id.to_bytes(4, "big") + value.encode()
    ours, details = encode("JSON Schema", stored, json=value)
    read = JSONDeserializer(text)
    try:
        expected = read(stored, CONTEXT)
    except SerializationError:
        assert ours is None, details
        return "invalid JSON documents"
    assert ours is not None and repr(read(ours, CONTEXT)) == repr(expected), details
    return "valid JSON documents"


def prefix_of(text, schema_type):
    return b"\0" + registry.register_schema("t-value", Schema(text, schema_type)).to_bytes(4, "big")


def check_avro_bound(field_type, text, underlying):
    def holder(inner):
        return {"type": "record", "name": "R", "fields": [{"name": "a", "type": inner}]}

    schema = holder(field_type)
    prefix = prefix_of(json.dumps(schema), "AVRO")
    ours, details = encode("Avro", prefix, json=f'{{"a":{text}}}')
    if underlying is None:
        assert ours is None, details
        return "rejected bounds"
    plain = holder({name: value for name, value in field_type.items() if name in ("type", "name", "size")})
    payload = io.BytesIO()
    fastavro.schemaless_writer(payload, plain, {"a": underlying})
    stored = prefix + payload.getvalue()
    try:
        rewritten = io.BytesIO()
        fastavro.schemaless_writer(rewritten, schema, AvroDeserializer(registry)(stored, CONTEXT))
        # fastavro reads a negative time as another time of day.
        is_readable = not isinstance(underlying, int) or rewritten.getvalue() == payload.getvalue()
    except (OverflowError, ValueError):
        is_readable = False
    printed = {"json": avro_json(plain, {"a": underlying}), "isAvroJson": True}
    for request in ({"json": details["json"]}, {"storedHex": stored.hex()}, printed):
        ours, details = encode("Avro", stored, **request)
        assert ours == stored and is_readable == (not details["warnings"]), details
    return "accepted bounds" if is_readable else "bounds with a warning"


def check_protobuf_bound(holder, file, text):
    pool, type_name = holder.DESCRIPTOR.file.pool, file.message_type[0].field[0].type_name

    def printed(payload):
        return json_format.MessageToJson(holder.FromString(payload), descriptor_pool=pool, sort_keys=True)

    prefix = prefix_of(base64.b64encode(file.SerializeToString()).decode(), "PROTOBUF")
    ours, details = encode("Protobuf", prefix, json=text)
    details["schema"] = str(file.message_type[0].field[0])
    try:
        # Python prints a NullValue in a list or a map as null, but parses only its number there.
        parsable = text.replace("null", "0") if type_name.endswith(".NullValue") else text
        parsed = json_format.Parse(parsable, holder(), descriptor_pool=pool, max_recursion_depth=1000)
        expected = printed(parsed.SerializeToString())
    except (json_format.Error, DecodeError, KeyError, ValueError):
        assert ours is None or details["warnings"], details
        return "rejected bounds" if ours is None else "bounds with a warning"
    assert ours is not None and not details["warnings"], details
    # The payload follows the prefix and one byte of message indexes.
    assert printed(ours[6:]) == expected, details
    # The decoder has no definition of these types.
    is_decoded = not type_name.endswith((".Api", ".Type", ".Syntax"))
    for request in [{"json": expected}] + [{"storedHex": ours.hex()}] * is_decoded:
        again, details = encode("Protobuf", prefix, **request)
        assert again is not None, details
        # A Decimal is printed as a number, without its precision.
        assert printed(again[6:]) == expected or "Decimal" in text + type_name, details
    return "accepted bounds"


def run(label, check, *args):
    try:
        outcomes[check(*args)] += 1
    except AssertionError as error:
        outcomes["differences"] += 1
        if outcomes["differences"] <= SHOWN_MAX:
            print(f"{label}, {check.__name__}: {error}")
    registry.delete_subject("t-value")


first_seed, count = int(sys.argv[1]), int(sys.argv[2])
outcomes = Counter(differences=0)
for field_type, cases in AVRO_BOUNDS:
    for case in cases:
        run("bounds", check_avro_bound, field_type, *case)
for type_name, texts in PROTOBUF_BOUNDS.items():
    holder, file = holder_of(type_name)
    for text in [*texts, "null"]:
        for form in ('{"one":%s}', '{"list":[%s]}', '{"map":{"k":%s}}'):
            run("bounds", check_protobuf_bound, holder, file, form % text)
for seed in range(first_seed, first_seed + count):
    for check in (check_avro, check_avro_json, check_protobuf, check_json):
        run(f"SEED={seed} CASES=1", check, Random(seed))
encoder.communicate()
print("encoding check:", ", ".join(f"{number} {name}" for name, number in sorted(outcomes.items())))
sys.exit(1 if outcomes["differences"] else 0)
