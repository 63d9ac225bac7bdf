"""Every logical and well-known type, at and beyond its bounds."""
import struct

from google.protobuf import any_pb2, api_pb2, descriptor_pb2, descriptor_pool, duration_pb2, empty_pb2, field_mask_pb2
from google.protobuf import message_factory, source_context_pb2, struct_pb2, timestamp_pb2, type_pb2, wrappers_pb2

Field = descriptor_pb2.FieldDescriptorProto
FIRST_SECOND, LAST_SECOND = -62135596800, 253402300799


def logical(kind, logical_type, **more):
    return {"type": kind, "logicalType": logical_type, **more}


def integers(bits, inner=()):
    """The bounds of the underlying type and the given ones, each with its neighbours."""
    limit = 2 ** (bits - 1)
    numbers = {bound + step for bound in (-limit, 0, limit, *inner) for step in (-1, 0, 1)}
    return [(str(number), number if -limit <= number < limit else None) for number in sorted(numbers)]


def timestamps(unit, digits):
    scale, nines = 10**digits, "9" * digits
    first, last = FIRST_SECOND * scale, (LAST_SECOND + 1) * scale - 1
    texts = [("0001-01-01T00:00:00", first), (f"9999-12-31T23:59:59.{nines}", last)]
    if digits == 9:
        texts = [("1677-09-21T00:12:43.145224192", -(2**63)), ("2262-04-11T23:47:16.854775807", 2**63 - 1)]
        texts += [("1677-09-21T00:12:43.145224191", None), ("2262-04-11T23:47:16.854775808", None)]
    texts += [(f"1969-12-31T23:59:59.{nines}", -1), (f"1970-01-01T00:00:00.{nines}1", None)]
    texts += [(text, None) for text in ("0000-12-31T23:59:59", "10000-01-01T00:00:00", "2016-12-31T23:59:60")]
    for prefix, zone in (("", "Z"), ("local-", "")):
        cases = [(f'"{text}{zone}"', ticks) for text, ticks in texts] + integers(64, (first, last))
        cases.append(('"1970-01-01T01:00:00+01:00"', 0 if zone else None))
        yield logical("long", f"{prefix}timestamp-{unit}"), cases


def times(kind, unit, digits):
    day = 86400 * 10**digits
    texts = [('"00:00:00"', 0), (f'"23:59:59.{"9" * digits}"', day - 1), ('"24:00:00"', None)]
    return logical(kind, f"time-{unit}"), texts + integers(32 if kind == "int" else 64, (day,))


AMOUNTS = [("99.99", b"\x27\x0f"), ("-99.99", b"\xd8\xf1"), ("1.28", b"\x00\x80"), ("1e1", b"\x03\xe8")]
AMOUNTS += [("100", None), ("-100", None), ("0.001", None)]
DAYS = [('"0001-01-01"', -719162), ('"9999-12-31"', 2932896), ('"0000-12-31"', None), ('"2100-02-29"', None)]
UUID = "ffffffff-ffff-ffff-ffff-ffffffffffff"
DURATION = '{"months":%d,"days":%d,"milliseconds":%d}'
DURATIONS = [(0, 0, 0), (0, 0, 2**32 - 1), (1, 10**9 - 31, 0), (1, 10**9 - 30, 0), (2**32 - 1,) * 3]

# Each type has pairs of our JSON and the value of the underlying type, which is None if the JSON must be rejected.
AVRO_BOUNDS = [
    ({"type": "int"}, integers(32)),
    ({"type": "long"}, integers(64)),
    ({"type": "float"}, [("3.4028235e38", 3.4028234663852886e38), ("3.4028236e38", None), ("1e-45", 1e-45)]),
    ({"type": "double"}, [("1.7976931348623157e308", 1.7976931348623157e308), ("1.8e308", None), ("5e-324", 5e-324)]),
    (logical("int", "date"), DAYS + integers(32, (-719162, 2932896))),
    times("int", "millis", 3),
    times("long", "micros", 6),
    *timestamps("millis", 3),
    *timestamps("micros", 6),
    *timestamps("nanos", 9),
    (logical("bytes", "decimal", precision=4, scale=2), AMOUNTS + [("0", b"\0"), ("-1.28", b"\x80")]),
    (logical("fixed", "decimal", name="F", size=2, precision=4, scale=2), AMOUNTS + [("-0.01", b"\xff\xff")]),
    (logical("bytes", "big-decimal"), [("-1.28", b"\x02\x80\x04"), ("1e3", b"\x02\x01\x05"), ("1e9999999999", None)]),
    (logical("string", "uuid"), [(f'"{UUID}"', UUID), (f'"{UUID}f"', None), ('""', None)]),
    (logical("fixed", "uuid", name="F", size=16), [(f'"{UUID}"', b"\xff" * 16), (f'"{UUID[1:]}"', None)]),
    (
        logical("fixed", "duration", name="F", size=12),
        [(DURATION % parts, struct.pack("<3I", *parts)) for parts in DURATIONS]
        + [(DURATION % (2**32, 0, 0), None), (DURATION % (0, 0, -1), None)],
    ),
]


def quoted(*texts):
    return [f'"{text}"' for text in texts]


def protobuf_integers(bits, is_signed):
    least = -(2 ** (bits - 1)) if is_signed else 0
    numbers = [least - 1, least, least + 2**bits - 1, least + 2**bits]
    return [*map(str, numbers), *quoted(*numbers), "1e2", "1.0", "1.5", "true", *quoted("1e2", "1.5", "", " 1")]


def packed(name, members=""):
    return f'{{"@type":"type.googleapis.com/{name}"{members and ","}{members}}}'


SPECIALS = ["-0.0", *quoted("NaN", "Infinity", "-Infinity", "1.5", "-1e3", "", "nan")]
SCALARS = {
    **{name: protobuf_integers(int(name[-2:]), True) for name in "int32 sint32 sfixed32 int64 sint64 sfixed64".split()},
    **{name: protobuf_integers(int(name[-2:]), False) for name in "uint32 fixed32 uint64 fixed64".split()},
    "float": ["3.4028234e38", "-3.4028234e38", "3.5e38", "1e-45", *SPECIALS],
    "double": ["1.7976931348623157e308", "1.8e308", "5e-324", *SPECIALS],
    "bool": ["true", "false", "1", '"true"'],
    "string": quoted("", "\\u0000", "\\ud83c\\udf0a", "\\ud83c") + ["1"],
    "bytes": quoted("", "+/8=", "+/8", "-_8=", "-_8", "A") + ["1"],
}
WRAPPERS = {name: name.lower() for name in "Int32 UInt32 Int64 UInt64 Float Double Bool String Bytes".split()}

# Protobuf's own parser decides which of these are valid.
PROTOBUF_BOUNDS = {
    **SCALARS,
    **{f"google.protobuf.{name}Value": SCALARS[scalar] for name, scalar in WRAPPERS.items()},
    "google.protobuf.Syntax": ["1", "2147483647", "2147483648", "-1", *quoted("SYNTAX_PROTO3", "1", "syntax_proto3")],
    "google.protobuf.NullValue": ["0", '"NULL_VALUE"'],
    "google.protobuf.Timestamp": quoted(
        *("0001-01-01T00:00:00Z", "0000-12-31T23:59:59Z", "0001-01-01T00:00:00+00:01", "0001-01-01T00:00:00-23:59"),
        *("9999-12-31T23:59:59.999999999Z", "10000-01-01T00:00:00Z", "9999-12-31T23:59:59-00:01"),
        *("1969-12-31T23:59:59.1Z", "1970-01-01T00:00:00.0000000001Z", "1970-01-01T00:00:00", "2100-02-29T00:00:00Z"),
    )
    + ['{"seconds":253402300800}', '{"nanos":-1}', '{"nanos":1000000000}'],
    "google.protobuf.Duration": quoted(
        *("315576000000.999999999s", "-315576000000.999999999s", "315576000001s", "-315576000001s"),
        *("-0.000000001s", "0s", "1", "1ms"),
    ),
    "google.protobuf.FieldMask": quoted("", "a", "displayName,user.homeURL", "aB1"),
    "google.protobuf.Empty": ["{}", '{"a":1}', "1"],
    "google.protobuf.Struct": ["{}", '{"":null,"a":{"b":[]}}', "[]"],
    "google.protobuf.ListValue": ["[]", "[null,[null]]", "{}"],
    "google.protobuf.Value": ['"NaN"', "1.7976931348623157e308", "1.8e308", "false", "{}", "[]"]
    + ["[" * depth + "]" * depth for depth in (40, 60)],
    "google.protobuf.Any": [
        "{}",
        '{"value":"1s"}',
        packed("google.protobuf.Empty"),
        packed("google.protobuf.Duration"),
        packed("google.protobuf.Value", '"value":null'),
        packed("google.protobuf.FieldMask", '"value":"aB"'),
        packed("google.protobuf.Any", '"value":' + packed("google.protobuf.Int64Value", '"value":"1"')),
        packed("google.protobuf.SourceContext", '"fileName":"a"'),
        packed("confluent.type.Decimal", '"value":"BOI=","scale":2'),
        packed("Unknown", '"value":"abc"'),
    ],
    "google.protobuf.Api": ['{"methods":[{"requestTypeUrl":"a"}],"syntax":"SYNTAX_PROTO3"}'],
    "google.protobuf.Type": ['{"fields":[{"kind":"TYPE_BOOL","jsonName":"a"}]}'],
    "confluent.type.Decimal": ["{}", '{"value":"BOI=","precision":4,"scale":2}', '{"precision":-1}'],
}


def holder_of(type_name):
    """Returns the class of a message with a singular, a repeated and a map field of the type, and its file."""
    pool = descriptor_pool.DescriptorPool()
    file = descriptor_pb2.FileDescriptorProto(name="t.proto", syntax="proto3")
    modules = [any_pb2, duration_pb2, empty_pb2, field_mask_pb2, source_context_pb2, struct_pb2, timestamp_pb2]
    for module in [*modules, type_pb2, api_pb2, wrappers_pb2]:
        file.dependency.append(pool.AddSerializedFile(module.DESCRIPTOR.serialized_pb).name)
    decimal = descriptor_pb2.FileDescriptorProto(name="decimal.proto", package="confluent.type", syntax="proto3")
    parts = [("value", 1, "TYPE_BYTES"), ("precision", 2, "TYPE_UINT32"), ("scale", 3, "TYPE_INT32")]
    decimal.message_type.add(name="Decimal", field=[dict(zip(("name", "number", "type"), part)) for part in parts])
    pool.Add(decimal)
    file.dependency.append(decimal.name)
    typed = {"type_name": f".{type_name}"} if "." in type_name else {"type": f"TYPE_{type_name.upper()}"}
    message = file.message_type.add(name="Holder")
    message.field.add(name="one", number=1, **typed)
    message.field.add(name="list", number=2, label=Field.LABEL_REPEATED, **typed)
    message.field.add(name="map", number=3, label=Field.LABEL_REPEATED, type_name=".Holder.MapEntry")
    entry = [{"name": "key", "number": 1, "type": Field.TYPE_STRING}, {"name": "value", "number": 2, **typed}]
    message.nested_type.add(name="MapEntry", options={"map_entry": True}, field=entry)
    # A camelCase FieldMask path gets a warning unless the schema declares its field.
    masked = message.nested_type.add(name="Masked")
    for number, name in enumerate(["display_name", "home_u_r_l", "a_b1", "a_b"], 1):
        masked.field.add(name=name, number=number, type=Field.TYPE_BOOL)
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Holder")), file
