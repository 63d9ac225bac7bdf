import type { SchemaType } from "../contract/registry.ts";
import { avro } from "./avro/language.ts";
import { jsonSchema } from "./json/language.ts";
import { protobuf } from "./protobuf/language.ts";
import type { SchemaLanguage } from "./schema-language.ts";

export const languages: Readonly<Record<SchemaType, SchemaLanguage<unknown>>> = {
  AVRO: avro,
  JSON: jsonSchema,
  PROTOBUF: protobuf,
};
