import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { SchemaLanguage } from "../schema-language.ts";
import { canonicalForm } from "./canonical.ts";
import { protobufIncompatibilities } from "./compatibility.ts";
import { printFile } from "./printer.ts";
import { type LinkedSchema, parseProtobuf } from "./schema.ts";
import { violationOf } from "./validation.ts";

export const protobuf: SchemaLanguage<LinkedSchema> = {
  parse: parseProtobuf,
  violation: ({ root, symbols }) => violationOf(root, symbols),
  canonical: canonicalForm,
  print({ root, file }, form) {
    if (form === root.form) return root.text;
    return form === "text"
      ? printFile(file)
      : Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");
  },
  incompatibilities: protobufIncompatibilities,
};
