import { readFileSync } from "node:fs";
import { clearField, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  FieldDescriptorProtoSchema,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import type { Format } from "../serializer.ts";

/** A schema that references another one, and a value of it. */
export interface Sample {
  readonly format: Format;
  readonly reference: { readonly name: string; readonly subject: string; readonly text: string };
  /** Each revision is another schema for the same values. Generated code has revision 0. */
  text(revision: number): string;
  readonly value: object;
}

/** The subjects of all referenced schemas start with this. */
export const SHARED_PREFIX = "sea";

const protoFile = (name: string): Buffer => readFileSync(new URL(`proto/${name}`, import.meta.url));
const record = (name: string, fields: Readonly<Record<string, string>>, doc?: string): string => {
  const list = Object.entries(fields).map(([field, type]) => ({ name: field, type }));
  return JSON.stringify({ type: "record", name, namespace: "sea", doc, fields: list });
};
const object = (keywords: object, properties: object): string =>
  JSON.stringify({ $schema: "http://json-schema.org/draft-07/schema#", ...keywords, type: "object", properties });

const value = { place: { name: "Brest" }, height: 7 };

export const samples: Readonly<Record<Format, Sample>> = {
  AVRO: {
    format: "AVRO",
    reference: { name: "sea.Place", subject: "sea.Place", text: record("Place", { name: "string" }) },
    text: (revision) => record("Tide", { place: "sea.Place", height: "int" }, `Revision ${revision}`),
    value,
  },
  PROTOBUF: {
    format: "PROTOBUF",
    reference: { name: "sea/place.proto", subject: "sea/place.proto", text: `${protoFile("sea/place.proto")}` },
    text: (revision) => `${protoFile("tide.proto")}${revision === 0 ? "" : `message Revision${revision} {}\n`}`,
    value: { ...value, at: "1970-01-01T00:00:01Z", trend: "RISING", gauges: { north: 6 }, station: "pier" },
  },
  JSON: {
    format: "JSON",
    reference: {
      name: "place.json",
      subject: "sea-place.json",
      text: object({ $id: "place.json" }, { name: { type: "string" } }),
    },
    text: (revision) =>
      object(
        { title: "Tide", description: `Revision ${revision}`, required: ["place", "height"] },
        { place: { $ref: "place.json" }, height: { type: "integer" } },
      ),
    value,
  },
};

function omitJsonNames({ field, nestedType }: DescriptorProto): void {
  for (const each of field) clearField(each, FieldDescriptorProtoSchema.field.jsonName);
  nestedType.forEach(omitJsonNames);
}

/** The descriptors that protoc compiled. Generated code omits the default JSON names. */
export const descriptors = (): string[] =>
  fromBinary(FileDescriptorSetSchema, protoFile("tide.binpb")).file.map((file) => {
    file.messageType.forEach(omitJsonNames);
    return Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");
  });
