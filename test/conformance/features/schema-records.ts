import { create, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { Bench } from "./feature.ts";

export interface Registration {
  readonly schema: string;
  readonly schemaType?: "PROTOBUF" | "JSON";
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

export interface SchemaRegistry {
  /** Returns the schema's id. */
  register(subject: string, registration: Registration): Promise<number>;
}

const avroRecord = (name: string, field: { readonly name: string; readonly type: string }): string =>
  JSON.stringify({ type: "record", name, namespace: "sea", fields: [field] });

/** Apicurio rejects a JSON Schema without `$schema`. */
const JSON_SCHEMA = '{"$schema":"http://json-schema.org/draft-07/schema#","type":"object"}';
const PLACE_PROTO = 'syntax = "proto3"; package sea; message Place { string name = 1; }';
const TIDE_PROTO = `syntax = "proto3"; package sea;
  import "place.proto"; import "google/protobuf/timestamp.proto";
  message Tide { Place place = 1; google.protobuf.Timestamp at = 2; }`;

/** Confluent's Python and .NET clients register a descriptor instead of text. Type 3 is int64. */
const DESCRIPTOR = create(FileDescriptorProtoSchema, {
  name: "height.proto",
  syntax: "proto3",
  messageType: [{ name: "Height", field: [{ name: "millimeters", number: 1, label: 1, type: 3 }] }],
});

/** A schema, the bytes after its id in hex, and their JSON. */
const SAMPLES: readonly (readonly [Registration, string, string])[] = [
  [
    {
      schema: avroRecord("Tide", { name: "place", type: "sea.Place" }),
      references: [{ name: "sea.Place", subject: "place-avro", version: 1 }],
    },
    "feffffffffffffffff01",
    '{"place":{"id":9223372036854775807}}',
  ],
  [
    {
      schemaType: "PROTOBUF",
      schema: TIDE_PROTO,
      references: [{ name: "place.proto", subject: "sea/place.proto", version: 1 }],
    },
    "000a030a016112020801",
    '{"place":{"name":"a"},"at":"1970-01-01T00:00:01Z"}',
  ],
  [
    { schemaType: "PROTOBUF", schema: Buffer.from(toBinary(FileDescriptorProtoSchema, DESCRIPTOR)).toString("base64") },
    "000805",
    '{"millimeters":5}',
  ],
  [{ schemaType: "JSON", schema: JSON_SCHEMA }, Buffer.from('{"a": 1}').toString("hex"), '{"a":1}'],
];

/** Produces records of every format, whose schemas and references are in the registry. Returns their JSON. */
export async function writeRecords({ cluster, topic }: Bench, registry: SchemaRegistry): Promise<string[]> {
  await registry.register("place-avro", { schema: avroRecord("Place", { name: "id", type: "long" }) });
  await registry.register("sea/place.proto", { schemaType: "PROTOBUF", schema: PLACE_PROTO });
  const values: Buffer[] = [];
  for (const [index, [registration, hex]] of SAMPLES.entries()) {
    const id = await registry.register(`sample-${index}`, registration);
    values.push(Buffer.from(`${id.toString(16).padStart(10, "0")}${hex}`, "hex"));
  }
  await cluster.makeTopic(topic, { partitions: 1 });
  await cluster.write(topic, { values, partitions: 1 });
  return SAMPLES.map(([, , json]) => json);
}
