import { ByteReader } from "../byte-reader.ts";
import type { CompiledSchema, SchemaTexts } from "../compiled-schema.ts";
import { checkDepth, reject } from "#schemas/limits.ts";
import { MessageDecoder } from "./message-decoder.ts";
import { parseProtoDescriptor } from "./proto-descriptor.ts";
import type { Definitions, ProtoFile } from "./proto-file.ts";
import { parseProtoText } from "./proto-text.ts";
import { fullName, ProtoTypes } from "./proto-types.ts";

/** Apicurio returns a schema in the form in which it was registered: as .proto text, or as a descriptor in base64. */
const parseFile = (text: string): ProtoFile =>
  /[^A-Za-z0-9+/=]/.test(text.trim()) ? parseProtoText(text) : parseProtoDescriptor(Buffer.from(text, "base64"));

/** The file that message indexes refer to. A file without messages stands for its only public import. */
function indexedFile(files: readonly ProtoFile[], names: readonly string[]): ProtoFile {
  let file = files[0]!;
  for (let left = files.length; left > 0 && file.messages.length === 0 && file.publicImports.length === 1; left--) {
    file = files[names.indexOf(file.publicImports[0]!)] ?? file;
  }
  return file;
}

/** @param names  The name under which each text is imported. */
export function compileProtobuf(texts: SchemaTexts, names: readonly string[] = []): CompiledSchema {
  const files = texts.map(parseFile);
  const types = ProtoTypes.of(files);
  const root = indexedFile(files, names);
  return ({ afterId, payload }) => {
    const reader = new ByteReader(afterId);
    const name = messageName(root, readIndexes(reader));
    const type = types.get(name);
    if (type?.kind !== "message") return reject(`${name} is not a message`);
    return { json: new MessageDecoder(types, payload ?? afterId.subarray(reader.at)).all(type), name };
  };
}

/** The path of the record's message within the file: a count and that many indexes. A count of 0 means `[0]`. */
function readIndexes(reader: ByteReader): number[] {
  const count = Number(reader.zigzag());
  if (count < 0) reject("it has a negative number of message indexes");
  checkDepth(count);
  return count === 0 ? [0] : Array.from({ length: count }, () => Number(reader.zigzag()));
}

function messageName(file: ProtoFile, indexes: readonly number[]): string {
  let scope: Definitions = file;
  let name = file.packageName;
  for (const index of indexes) {
    const message = scope.messages[index] ?? reject(`the schema has no message at the indexes ${indexes.join(", ")}`);
    scope = message;
    name = fullName(name, message);
  }
  return name;
}
