"""Random schemas and values."""
import base64
import json
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from uuid import UUID

from google.protobuf import any_pb2, descriptor_pb2, descriptor_pool, duration_pb2, field_mask_pb2
from google.protobuf import message_factory, struct_pb2, timestamp_pb2, wrappers_pb2

TEXTS = ["", "A", "AAAA", "NaN", "2026-11-28", "long", 'é"\\\n\0\U0001f30a', "__proto__", "toString", "7"]
FLOATS = [0.0, -0.0, 1.0, 0.1, -2.5e-30, 3e38, float("inf")]
Field = descriptor_pb2.FieldDescriptorProto
WELL_KNOWN = [timestamp_pb2.Timestamp, duration_pb2.Duration, struct_pb2.Struct, any_pb2.Any]
WELL_KNOWN += [field_mask_pb2.FieldMask, wrappers_pb2.Int64Value]


def integer(random, bits, signed=True):
    least = -(2 ** (bits - 1)) if signed else 0
    return random.choice([0, 1, least, least + 2**bits - 1, least + random.getrandbits(bits)])


def object_json(members):
    return "{" + ",".join(f"{json.dumps(name)}:{text}" for name, (_, text) in members.items()) + "}"


def scalar_json(value):
    if isinstance(value, Decimal):
        return str(value)
    if isinstance(value, bytes):
        return json.dumps(base64.b64encode(value).decode())
    if hasattr(value, "isoformat"):
        return json.dumps(value.isoformat())
    return '"Infinity"' if value == float("inf") else json.dumps(value, default=str)


def avro_scalar(random):
    name = f"N{random.getrandbits(40)}"
    decimal = {"logicalType": "decimal", "precision": 22, "scale": 2}

    def time():
        return datetime(1900, 1, 1, tzinfo=timezone.utc) + timedelta(milliseconds=random.getrandbits(42))

    def amount():
        # fastavro pads some negative powers of two with a redundant byte.
        return Decimal(integer(random, 64) | 1).scaleb(-2)

    return random.choice([
        ("null", lambda: None),
        ("boolean", lambda: random.random() < 0.5),
        ("int", lambda: integer(random, 32)),
        ("long", lambda: integer(random, 64)),
        ("float", lambda: random.choice(FLOATS)),
        ("double", lambda: random.choice(FLOATS + [random.random()])),
        ("string", lambda: random.choice(TEXTS)),
        ("bytes", lambda: random.randbytes(random.randrange(5))),
        ({"type": "enum", "name": name, "symbols": ["A", "B"]}, lambda: random.choice("AB")),
        ({"type": "fixed", "name": name, "size": 3}, lambda: random.randbytes(3)),
        ({"type": "fixed", "name": name, "size": 12, **decimal}, amount),
        ({"type": "bytes", **decimal}, amount),
        ({"type": "string", "logicalType": "uuid"}, lambda: UUID(int=random.getrandbits(128))),
        ({"type": "int", "logicalType": "date"}, lambda: time().date()),
        ({"type": "int", "logicalType": "time-millis"}, lambda: time().time()),
        ({"type": "long", "logicalType": "timestamp-millis"}, time),
        ({"type": "long", "logicalType": "local-timestamp-micros"}, lambda: time().replace(tzinfo=None)),
    ])


def avro_record(random, depth):
    """Returns a schema, and a function that generates a value and its JSON with named branches."""
    fields = {name: avro_type(random, depth + 1) for name in random.sample(["a", "b", "long"], random.randint(1, 3))}

    def generate():
        members = {name: make() for name, (_, make) in fields.items()}
        return {name: value for name, (value, _) in members.items()}, object_json(members)

    listed = [{"name": name, "type": schema} for name, (schema, _) in fields.items()]
    return {"type": "record", "name": f"shop.R{random.getrandbits(40)}", "fields": listed}, generate


def avro_union(random, depth):
    types = [avro_type(random, depth + 1, in_union=True) for _ in range(3)]
    branches = {branch_name(schema): (schema, make) for schema, make in types}

    def generate():
        name = random.choice(list(branches))
        value, text = branches[name][1]()
        return (name, value), f'{{"@{name}":{text}}}'

    return [schema for schema, _ in branches.values()], generate


def branch_name(schema):
    if isinstance(schema, str):
        return schema
    return "shop." + schema["name"].removeprefix("shop.") if "name" in schema else schema["type"]


def avro_type(random, depth, in_union=False):
    kind = random.choice(["scalar", "scalar", "record", "array", "map", "union", "union"]) if depth < 4 else "scalar"
    if kind == "record":
        return avro_record(random, depth)
    if kind == "union" and not in_union:
        return avro_union(random, depth)
    if kind not in ("array", "map"):
        schema, make = avro_scalar(random)
        return schema, lambda: (value := make(), scalar_json(value))
    items, make = avro_type(random, depth + 1)

    def generate():
        members = {key: make() for key in random.sample(TEXTS, random.randrange(3))}
        if kind == "map":
            return {key: value for key, (value, _) in members.items()}, object_json(members)
        return [value for value, _ in members.values()], "[" + ",".join(text for _, text in members.values()) + "]"

    return {"type": kind, "items" if kind == "array" else "values": items}, generate


def set_type(random, field):
    types = [one for one in Field.Type.values() if one != Field.TYPE_GROUP]
    field.type = random.choice(types + [Field.TYPE_MESSAGE] * 6)
    if field.type == Field.TYPE_ENUM:
        field.type_name = ".shop.Color"
    if field.type == Field.TYPE_MESSAGE:
        field.type_name = "." + random.choice(["shop.First"] + [one.DESCRIPTOR.full_name for one in WELL_KNOWN])


def add_fields(random, message, full_name):
    message.oneof_decl.add(name="choice")
    for at, number in enumerate(random.sample([1, 2, 3, 15, 16, 2048, 2**29 - 1], 5)):
        field = message.field.add(name=f"f_x{at}", number=number, label=Field.LABEL_OPTIONAL)
        if random.random() < 0.2:
            field.json_name = f"custom {at}"
        if at < 2:
            field.oneof_index = 0
        elif random.random() < 0.4:
            field.label = Field.LABEL_REPEATED
        if field.label == Field.LABEL_REPEATED and random.random() < 0.2:
            field.type, field.type_name = Field.TYPE_MESSAGE, f".{full_name}.FX{at}Entry"
            entry = message.nested_type.add(name=f"FX{at}Entry", options={"map_entry": True})
            key_type = random.choice([Field.TYPE_STRING, Field.TYPE_BOOL, Field.TYPE_SINT64])
            entry.field.add(name="key", number=1, label=Field.LABEL_OPTIONAL, type=key_type)
            field = entry.field.add(name="value", number=2, label=Field.LABEL_OPTIONAL)
        set_type(random, field)


def protobuf_message(random):
    """Returns a message, and whether it may have maps."""
    pool = descriptor_pool.DescriptorPool()
    file = descriptor_pb2.FileDescriptorProto(name="t.proto", package="shop")
    file.syntax = random.choice(["proto2", "proto3"])
    for known in WELL_KNOWN:
        file.dependency.append(pool.AddSerializedFile(known.DESCRIPTOR.file.serialized_pb).name)
    file.enum_type.add(name="Color", value=[{"name": "RED", "number": 0}, {"name": "BLUE", "number": -1}])
    add_fields(random, file.message_type.add(name="First"), "shop.First")
    add_fields(random, file.message_type.add(name="Second"), "shop.Second")
    add_fields(random, file.message_type[1].nested_type.add(name="Inner"), "shop.Second.Inner")
    pool.Add(file)
    name = random.choice(["shop.First", "shop.Second", "shop.Second.Inner"])
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName(name))()
    fill(random, message, 0)
    return message, "key:" in str(message)


def protobuf_scalar(random, field):
    name = Field.Type.Name(field.type).removeprefix("TYPE_")
    if name[-2:] in ("32", "64"):
        return integer(random, int(name[-2:]), signed=name[0] in "IS")
    choices = {"STRING": TEXTS, "BYTES": [b"", b"\0", b"\xff\xfe"], "BOOL": [False, True], "ENUM": [0, -1]}
    return random.choice(choices.get(name, FLOATS))


def fill(random, message, depth):
    message.SetInParent()
    name = message.DESCRIPTOR.name
    if name in ("Timestamp", "Duration"):
        return message.FromNanoseconds(integer(random, 62))
    if name == "Struct":
        return message.update({"a": json_value(random, 0)})
    if name == "Any":
        return message.Pack(duration_pb2.Duration(seconds=random.randrange(3)))
    if name == "FieldMask":
        return message.paths.extend(["a.b", "f_x1"][: random.randrange(3)])
    for field in message.DESCRIPTOR.fields if depth < 3 else []:
        for _ in range(random.randrange(3 if field.is_repeated else 2)):
            fill_field(random, message, field, depth + 1)


def fill_field(random, message, field, depth):
    target = getattr(message, field.name)
    if field.message_type and field.message_type.GetOptions().map_entry:
        key, value = field.message_type.fields
        if value.message_type:
            fill(random, target[protobuf_scalar(random, key)], depth)
        else:
            target[protobuf_scalar(random, key)] = protobuf_scalar(random, value)
    elif field.message_type:
        fill(random, target.add() if field.is_repeated else target, depth)
    elif field.is_repeated:
        target.append(protobuf_scalar(random, field))
    else:
        setattr(message, field.name, protobuf_scalar(random, field))


def json_value(random, depth):
    kind = random.randrange(4 if depth < 2 else 2)
    if kind < 2:
        return random.choice([None, True, 0, 3, -1.5, 2**63 - 1, "e\u0301", random.choice(TEXTS)])
    members = {key: json_value(random, depth + 1) for key in random.sample(["a", "constructor"], random.randrange(3))}
    return members if kind == 2 else list(members.values())


def json_subschema(random, depth, may_refer):
    def child():
        return json_subschema(random, depth + 1, may_refer) if depth < 2 else random.random() < 0.7

    keywords = {
        "type": lambda: random.sample(["null", "boolean", "integer", "number", "string", "array", "object"], 4),
        "enum": lambda: [json_value(random, 1) for _ in range(6)],
        "required": lambda: [random.choice(["a", "constructor"])],
        "properties": lambda: {random.choice(["a", "constructor"]): child()},
        "pattern": lambda: "^[A-Z]|\\-",
        "patternProperties": lambda: {random.choice(["^[\\w\\-\\_]$", "(?i)^CON"]): child()},
        "const": lambda: json_value(random, 1),
        "multipleOf": lambda: random.choice([3, 7]),
        "dependentRequired": lambda: {"a": ["constructor"]},
        "dependentSchemas": lambda: {"a": child()},
        "format": lambda: "date",
        "uniqueItems": lambda: True,
        **dict.fromkeys(["minimum", "exclusiveMaximum", "maxLength", "minItems"], lambda: random.randrange(4)),
        **dict.fromkeys(["maximum", "exclusiveMinimum"], lambda: random.choice([0, 3, 2**63 - 2, 2**63 - 1])),
        **dict.fromkeys(["minLength", "maxItems", "minProperties", "maxProperties"], lambda: random.randrange(3)),
        **dict.fromkeys(["minContains", "maxContains"], lambda: random.randrange(3)),
        **dict.fromkeys(["if", "then", "else", "propertyNames", "unevaluatedItems"], child),
        **dict.fromkeys(["items", "additionalProperties", "unevaluatedProperties", "not", "contains"], child),
        **dict.fromkeys(["oneOf", "anyOf", "allOf", "prefixItems"], lambda: [child(), child()]),
        **({"$ref": lambda: "#/definitions/shared"} if may_refer else {}),
    }
    return {name: keywords[name]() for name in random.sample(list(keywords), random.randint(1, 5))}


def json_schema(random):
    draft = random.choice(["http://json-schema.org/draft-07/schema#", "https://json-schema.org/draft/2020-12/schema"])
    definitions = {"shared": json_subschema(random, 1, may_refer=False)}
    return {"$schema": draft, "definitions": definitions, **json_subschema(random, 0, may_refer=True)}
