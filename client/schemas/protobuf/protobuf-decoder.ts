import type { DescriptorProto } from "@bufbuild/protobuf/wkt";
import { checkDepth, reject } from "#schemas/limits.ts";
import { builtInFile } from "#schemas/protobuf/built-in-files.ts";
import { parseSourceFile, type SourceFile } from "#schemas/protobuf/source-file.ts";
import { ByteReader } from "../byte-reader.ts";
import type { CompiledSchema, SchemaTexts } from "../compiled-schema.ts";
import { MessageDecoder } from "./message-decoder.ts";
import { fullName, ProtoTypes } from "./proto-types.ts";

/** The file that message indexes refer to. A file without messages stands for its only public import. */
function indexedFile(files: readonly SourceFile[], names: readonly string[]): SourceFile {
  let file = files[0]!;
  for (let left = files.length; left > 0; left--) {
    const { messageType, dependency, publicDependency } = file.proto;
    if (messageType.length > 0 || publicDependency.length !== 1) break;
    file = files[names.indexOf(dependency[publicDependency[0]!]!)] ?? file;
  }
  return file;
}

/**
 * @param names  The name under which each text is imported.
 * @param builtInNames  More built-in files, which are all added if a text imports one of them.
 */
export function parseProtobuf(
  texts: SchemaTexts,
  names: readonly string[],
  builtInNames: readonly string[] = [],
): { types: ProtoTypes; root: SourceFile } {
  const files = texts.map((text) => parseSourceFile(text, { isLenient: true }));
  const isImported = files.some(({ proto }) => proto.dependency.some((name) => builtInNames.includes(name)));
  const builtIn = isImported ? builtInNames.map((name) => builtInFile(name)!) : [];
  return { types: ProtoTypes.of([...files, ...builtIn].map(({ proto }) => proto)), root: indexedFile(files, names) };
}

export function compileProtobuf(texts: SchemaTexts, names: readonly string[] = []): CompiledSchema {
  const { types, root } = parseProtobuf(texts, names);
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

function messageName(file: SourceFile, indexes: readonly number[]): string {
  let [name, messages] = [file.proto.package, file.proto.messageType];
  for (const [depth, index] of indexes.entries()) {
    const message = depth === 0 ? messages[index] : nestedMessage(file, messages, index);
    if (message === undefined) reject(`the schema has no message at the indexes ${indexes.join(", ")}`);
    [name, messages] = [fullName(name, message), message.nestedType];
  }
  return name;
}

/**
 * Serializers disagree on whether map entries count. Those that register text count only what the text declares, and
 * Python's, which registers descriptors, counts all. A record is never a map entry, which reveals some other cases.
 */
function nestedMessage(file: SourceFile, all: readonly DescriptorProto[], index: number): DescriptorProto | undefined {
  const isEntry = (message?: DescriptorProto): boolean => message?.options?.mapEntry === true;
  const message = all.filter((each) => !file.impliedEntries.has(each))[index] ?? all[index];
  return (isEntry(message) ? all.filter((each) => !isEntry(each))[index] : undefined) ?? message;
}
