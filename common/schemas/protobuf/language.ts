import { clone, create, toBinary } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";
import type { SchemaLanguage } from "../schema-language.ts";
import { canonicalForm } from "./canonical.ts";
import { protobufIncompatibilities } from "./compatibility.ts";
import { indexingOf } from "./map-entries.ts";
import type { ProtobufSchema } from "./model.ts";
import { printFile } from "./printer.ts";
import { type LinkedSchema, parseProtobuf } from "./schema.ts";
import { hasLegacyNames, violationOf } from "./validation.ts";

export const protobuf: SchemaLanguage<LinkedSchema> = {
  parse: parseProtobuf,
  violation: ({ root, symbols }) => violationOf(root, symbols),
  canonical: canonicalForm,
  indexing: indexingOf,
  print({ root, file }, form) {
    if (form === root.form) return root.text;
    return form === "text"
      ? printFile(hasLegacyNames(root) ? withLegacyStyle(file) : file)
      : Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, file)).toString("base64");
  },
  incompatibilities: ({ reader, writer, changed, comparesValues = false }) =>
    protobufIncompatibilities({
      reader: withRecordTypes(reader),
      writer: withRecordTypes(writer),
      changed,
      comparesValues,
    }),
};

/** A file without messages stands for its only public import, whose messages are then the types of the records. */
function withRecordTypes(schema: LinkedSchema): ProtobufSchema {
  let { file } = schema;
  while (file.messageType.length === 0 && file.publicDependency.length === 1)
    file = schema.imports.get(file.dependency[file.publicDependency[0]!]!)!.proto;
  return { file, types: schema.types };
}

/** Generated code omits this feature from its descriptors, but protoc requires it in the text. */
function withLegacyStyle(file: wkt.FileDescriptorProto): wkt.FileDescriptorProto {
  const copy = clone(wkt.FileDescriptorProtoSchema, file);
  copy.options ??= create(wkt.FileOptionsSchema);
  copy.options.features ??= create(wkt.FeatureSetSchema);
  copy.options.features.enforceNamingStyle = wkt.FeatureSet_EnforceNamingStyle.STYLE_LEGACY;
  return copy;
}
