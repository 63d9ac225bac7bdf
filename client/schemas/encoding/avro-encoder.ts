import {
  type AvroType,
  branchNameOf,
  type CollectionType,
  describeType,
  type EnumType,
  excerpt,
  type FixedType,
  type PrimitiveType,
  type RecordType,
  simpleNameOf,
  type UnionType,
} from "#schemas/avro/model.ts";
import { parseAvro } from "#schemas/avro/parser.ts";
import { isJsonObject, JsonNumber } from "#schemas/json-text.ts";
import { checkDepth, reject, VALUES_MAX } from "#schemas/limits.ts";
import type { SchemaTexts } from "../compiled-schema.ts";
import { doubleJson, floatJson } from "../json-values.ts";
import {
  amountProblemOf,
  bytesOf,
  integerOf,
  isDecimal,
  isOnlyBytes,
  latin1BytesOf,
  readingProblemOf,
  stringOf,
} from "./avro-logical-types.ts";
import { ByteWriter } from "./byte-writer.ts";
import { type Encode, type JsonInput, Mismatch, type Warn } from "./json-input.ts";

/** Nested unions and defaults can take exponential time. A step is about the work for one value. */
const STEPS_MAX = 4 * VALUES_MAX;
const STEPS_PER_MISMATCH = 20;
const BYTES_PER_STEP = 256;

class Output extends ByteWriter {
  /** The first ambiguous value. It is an error only if this output is used: an enclosing branch may still fail. */
  ambiguity: string | null = null;
  /** The first value that other readers may not read. */
  warning: Parameters<Warn> | null = null;
  hasQuotedDecimal = false;
}

interface Target {
  readonly output: Output;
  readonly depth: number;
  /**
   * `decoded` is the JSON of the decoder. Avro's JSON encoding has no logical types, bytes as Latin-1, and a wrapper
   * that names a union's branch. A default is like it, but has the union's first matching branch.
   */
  readonly form: "decoded" | "avro" | "default";
  readonly rejectsAmbiguousBytes: boolean;
}

/** One interpretation of a union's value. */
interface Candidate {
  readonly branch: AvroType;
  readonly input: JsonInput;
}

interface Match extends Candidate {
  readonly output: Output;
}

export function avroEncoder([text, ...references]: SchemaTexts): Encode {
  const { type } = parseAvro(text, references, "keep");
  return (input, { isAvroJson, rejectsAmbiguousBytes = false, warn }) => {
    const output = new Output();
    const target: Target = { output, depth: 0, form: isAvroJson ? "avro" : "decoded", rejectsAmbiguousBytes };
    // Confluent's serializers write a top-level `bytes` value without its length.
    if (type.kind === "bytes") output.raw(readBytes(type, input, target));
    else new Encoder().write(type, input, target);
    if (output.ambiguity !== null) reject(output.ambiguity);
    if (output.warning !== null) warn(...output.warning);
    return output.bytes;
  };
}

class Encoder {
  #steps = 0;

  write(type: AvroType, input: JsonInput, target: Target): void {
    this.#charge(1 + (typeof input.json === "string" ? input.json.length / BYTES_PER_STEP : 0));
    if (type.kind === "union") this.#union(type, input, target);
    else if (type.kind === "record") this.#record(type, input, nested(target));
    else if ("items" in type) this.#collection(type, input, nested(target));
    else writeScalar(type, input, target);
  }

  #charge(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX) reject(`it takes more than ${STEPS_MAX} steps; name the branches of its unions`);
  }

  #record({ name, fields }: RecordType, input: JsonInput, target: Target): void {
    const members = input.members();
    this.#charge(members.size);
    for (const [key, member] of members) {
      if (fields.has(key) || target.form === "default") continue;
      member.fail(`is not a field of ${name}; known: ${excerpt([...fields.keys()].join(", "))}`);
    }
    for (const field of fields.values()) {
      const member = members.get(field.name);
      if (member !== undefined) this.write(field.type, member, target);
      else if (field.default === undefined) input.child(field.name).fail("is missing, and has no default");
      else this.write(field.type, input.child(field.name, field.default), { ...target, form: "default" });
    }
  }

  #collection({ kind, items }: CollectionType, input: JsonInput, target: Target): void {
    const entries = kind === "map" ? [...input.members()] : [...input.items().entries()];
    this.#charge(entries.length);
    if (entries.length > 0) target.output.zigzag(entries.length);
    for (const [key, item] of entries) {
      if (typeof key === "string") writeSized(target.output, Buffer.from(input.child(key, key).string()));
      this.write(items, item, target);
    }
    target.output.zigzag(0);
  }

  #union(type: UnionType, input: JsonInput, target: Target): void {
    const all: Match[] = [];
    const mismatches: Mismatch[] = [];
    for (const candidate of candidatesOf(type, input, target)) {
      const output = new Output().zigzag(type.branches.indexOf(candidate.branch));
      try {
        this.write(candidate.branch, candidate.input, { ...target, output });
        all.push({ ...candidate, output });
      } catch (error) {
        if (!(error instanceof Mismatch)) throw error;
        mismatches.push(error);
        this.#charge(STEPS_PER_MISMATCH);
      }
      this.#charge(output.bytes.length / BYTES_PER_STEP);
    }
    // A branch that takes a string as a string precedes one that takes it as a decimal.
    const literal = all.filter(({ output }) => !output.hasQuotedDecimal);
    const matches = literal.length > 0 ? literal : all;
    const first = matches[0] ?? rejectUnion(type, input, mismatches);
    if (matches.length > 1 && target.form !== "default") {
      const exact = matches.filter((match) => !isRounded(match));
      const names = (exact.length > 0 ? exact : matches).map(({ branch }) => branchNameOf(branch));
      const forms = excerpt(names.map((name) => `{"@${name}": …}`).join(" or "));
      target.output.ambiguity ??= `${excerpt(input.path)} matches several branches of its union; write ${forms}`;
    }
    target.output.ambiguity ??= first.output.ambiguity;
    target.output.warning ??= first.output.warning;
    target.output.hasQuotedDecimal ||= first.output.hasQuotedDecimal;
    target.output.raw(first.output.bytes);
  }
}

/** Whether the record would show another number than the input. */
function isRounded({ branch: { kind }, input }: Match): boolean {
  if (!(input.json instanceof JsonNumber) || (kind !== "float" && kind !== "double")) return false;
  const stored = kind === "float" ? floatJson(input.float(32)) : doubleJson(input.float(64));
  return new JsonNumber(stored).normalized !== input.json.normalized;
}

function nested(target: Target): Target {
  checkDepth(target.depth + 1);
  return { ...target, depth: target.depth + 1 };
}

/** `{"@long": 1}` names a branch. Avro's own `{"long": 1}` is only one more candidate: it may be a map or a record. */
function candidatesOf({ branches }: UnionType, input: JsonInput, { form }: Target): Candidate[] {
  if (form === "avro" && input.json !== null) return [wrappedCandidate(branches, input)];
  const bare = branches
    .filter(({ kind }) => (kind === "null") === (input.json === null))
    .map((branch) => ({ branch, input }));
  if (form === "default" || !isJsonObject(input.json) || input.json.size !== 1) return bare;
  const [key, wrapped] = [...input.members()][0]!;
  const name = key.replace(/^@/, "");
  const branch = branches.find((one) => branchNameOf(one) === name);
  if (branch === undefined) return bare;
  return [{ branch, input: wrapped }, ...(key === name ? bare : [])];
}

/** Some libraries omit the namespace of a branch, or append its logical type. */
function wrappedCandidate(branches: readonly AvroType[], input: JsonInput): Candidate {
  const [member] = isJsonObject(input.json) && input.json.size === 1 ? input.members() : [];
  const shortNameOf = (type: AvroType): string => {
    const logicalType = type.kind === "union" || "name" in type ? null : type.properties.get("logicalType");
    return typeof logicalType === "string" ? `${type.kind}.${logicalType}` : simpleNameOf(branchNameOf(type));
  };
  for (const nameOf of [branchNameOf, shortNameOf]) {
    const named = branches.filter((branch) => nameOf(branch) === member?.[0]);
    if (named.length === 1) return { branch: named[0]!, input: member![1] };
  }
  return input.expected(`an object whose only key names a branch (${excerpt(branches.map(branchNameOf).join(", "))})`);
}

/** Reports the branches that failed inside the value, because their errors name a field. */
function rejectUnion(type: UnionType, input: JsonInput, mismatches: readonly Mismatch[]): never {
  const specific = mismatches.filter(({ path }) => mismatches.length === 1 || path !== input.path);
  if (specific.length === 0) return input.expected(`one of ${describeType(type)}`);
  if (specific.length === 1) throw specific[0]!;
  return input.fail(`matches no branch of its union: ${excerpt(specific.map(({ message }) => message).join("; "))}`);
}

const writeSized = (output: Output, bytes: Buffer): Output => output.zigzag(bytes.length).raw(bytes);

function readBytes(type: PrimitiveType | FixedType, input: JsonInput, target: Target): Buffer {
  const { output, form } = target;
  if (form === "decoded") {
    output.hasQuotedDecimal ||= typeof input.json === "string" && isDecimal(type);
    return bytesOf(type, input);
  }
  const text = input.string();
  const problem = amountProblemOf(type, text);
  if (problem !== null) output.warning ??= [input, problem];
  if (form === "default") return Buffer.from(text, "latin1");
  if (target.rejectsAmbiguousBytes && !isOnlyBytes(type, text)) input.fail("may not be meant as bytes");
  return latin1BytesOf(type, input);
}

function writeScalar(type: PrimitiveType | EnumType | FixedType, input: JsonInput, target: Target): Output {
  const { output, form } = target;
  const checked = <T extends bigint | string | Buffer>(value: T): T => {
    const problem = type.kind === "enum" ? null : readingProblemOf(type, value);
    if (problem !== null) output.warning ??= [input, problem];
    return value;
  };
  switch (type.kind) {
    case "null":
      return input.json === null ? output : input.expected("null");
    case "boolean":
      return output.varint(Number(input.boolean()));
    case "int":
    case "long":
      return output.zigzag(checked(integerOf(type, input)));
    case "float":
      return output.float(input.float(32));
    case "double":
      return output.double(input.float(64));
    case "string":
      return writeSized(output, Buffer.from(form === "default" ? checked(input.string()) : stringOf(type, input)));
    case "enum": {
      const index = typeof input.json === "string" ? type.symbols.indexOf(input.json) : -1;
      return index < 0 ? input.expected(`one of ${excerpt(type.symbols.join(", "))}`) : output.zigzag(index);
    }
    case "bytes":
    case "fixed": {
      const bytes = readBytes(type, input, target);
      if (type.kind !== "fixed") return writeSized(output, bytes);
      if (bytes.length !== type.size) input.fail(`must have ${type.size} bytes, not ${bytes.length}`);
      return output.raw(checked(bytes));
    }
  }
}
