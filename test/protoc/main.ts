/*
 * node test/protoc/main.ts [--seed N] [--files N]
 * Compares verdicts, descriptors and printed text with protoc's, for examples, generated files and mutations of both.
 * Also compares the compatibility of fields with the values that protoc decodes.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { parseArgs } from "node:util";
import { fromBinary, toBinary, toJson } from "@bufbuild/protobuf";
import { type FileDescriptorProto, FileDescriptorProtoSchema, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { isTidemarkError } from "#base/errors.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { builtInFile, builtInNames } from "#schemas/protobuf/built-in-files.ts";
import { protobuf } from "#schemas/protobuf/language.ts";
import type { LinkedSchema } from "#schemas/protobuf/schema.ts";
import { ACCEPTED_UNLIKE_PROTOC, INVALID, REFERENCES, TOLERATED, VALID } from "#schemas/protobuf/testing/examples.ts";
import { generatedFile, mutatedFile } from "#schemas/protobuf/testing/generated-file.ts";
import { toleratedViolationOf } from "#schemas/protobuf/validation.ts";
import { installFromConda } from "../harness/kubernetes/from-conda.ts";
import { cacheFolder } from "../harness/kubernetes/settings.ts";
import { compareValues } from "./values.ts";

const VERSION = "7.35.1";
const say = (line: string): void => void process.stdout.write(`${line}\n`);

const installed = path.join(cacheFolder, `libprotobuf-${VERSION}`);
if (!(await installFromConda(installed, say, [`libprotobuf=${VERSION}`]))) {
  say("cannot install protoc from conda-forge; check that micromamba is installed");
  process.exit(1);
}
const directory = mkdtempSync(path.join(tmpdir(), "tidemark-protoc-"));
process.once("exit", () => rmSync(directory, { recursive: true }));
const builtIn = builtInNames().map((name) => ({ name, text: builtInFile(name)!.text }));
for (const { name, text } of [...REFERENCES, ...builtIn.filter((file) => file.text !== "")]) {
  mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
  writeFileSync(path.join(directory, name), text);
}

/** Returns the descriptor, or the error. */
function compile(text: string, flag: "--retain_options" | "--include_source_info"): FileDescriptorProto | string {
  writeFileSync(path.join(directory, "default"), text);
  const { status, stderr } = spawnSync(
    path.join(installed, "bin", "protoc"),
    ["-I.", `-I${path.join(installed, "include")}`, "-oout", flag, "default"],
    { cwd: directory, encoding: "utf8" },
  );
  if (status !== 0) return stderr;
  return fromBinary(FileDescriptorSetSchema, readFileSync(path.join(directory, "out"))).file[0]!;
}

/** Returns the schema, or the error. The rules that the registry tolerates apply too. */
function parse(text: string): LinkedSchema | string {
  try {
    const schema = protobuf.parse({ text, references: REFERENCES });
    return protobuf.violation!(schema) ?? toleratedViolationOf(schema.root, schema.symbols) ?? schema;
  } catch (error) {
    if (isTidemarkError(error)) return error.message;
    throw error;
  }
}

function accepted<Result>(result: Result | string): Result {
  return typeof result === "string" ? assert.fail(`rejected: ${result}`) : result;
}

/** JSON omits custom options. protoc leaves empty options where there were only custom ones. */
const comparable = (file: FileDescriptorProto): unknown =>
  JSON.parse(JSON.stringify(toJson(FileDescriptorProtoSchema, file)), (key, value: object) =>
    key === "optionDependency" || (["options", "features"].includes(key) && Object.keys(value).length === 0)
      ? undefined
      : value,
  );

const base64 = (file: FileDescriptorProto): string =>
  Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString("base64");

const counts = { valid: 0, invalid: 0, customOptions: 0, different: 0 };
type Outcome = keyof typeof counts;

function compare(text: string): Outcome {
  const [ours, theirs] = [parse(text), compile(text, "--retain_options")];
  if (typeof ours === "string" && typeof theirs === "string") return "invalid";
  // Only protoc checks the values of custom options.
  if (typeof theirs === "string" && /(?:option|value for|field) "[^"]*(?:\(|tag|rule|meta|pb\.cpp)/i.test(theirs)) {
    return "customOptions";
  }
  const expected = comparable(accepted(theirs));
  const derived = protobuf.print(accepted(ours), "serialized");
  assert.deepEqual(comparable(fromBinary(FileDescriptorProtoSchema, Buffer.from(derived, "base64"))), expected);
  const printed = protobuf.print(accepted(parse(base64(accepted(theirs)))), "text");
  assert.deepEqual(comparable(accepted(compile(printed, "--retain_options"))), expected);
  const generated = accepted(parse(base64(accepted(compile(text, "--include_source_info")))));
  assert.equal(protobuf.canonical(generated).normalized, protobuf.canonical(accepted(ours)).normalized);
  return "valid";
}

function check(name: string, text: string, expected?: Outcome): void {
  try {
    const outcome = compare(text);
    assert.equal(outcome, expected ?? outcome);
    counts[outcome]++;
  } catch (error) {
    counts.different++;
    say(`--- ${name}\n${text}\n--- ${(error as Error).message}\n`);
  }
}

for (const [name, text] of Object.entries(VALID)) check(name, text, "valid");
for (const [text, error] of [...INVALID, ...TOLERATED]) check(error, text, "invalid");
for (const [name, text] of Object.entries(ACCEPTED_UNLIKE_PROTOC)) {
  assert.equal(typeof compile(text, "--retain_options"), "string", `protoc accepts ${name}`);
}
for (const { name } of builtIn.filter((file) => file.text === "")) {
  check(name, readFileSync(path.join(installed, "include", name), "utf8"), "valid");
}
const { values } = parseArgs({
  options: { seed: { type: "string", default: "1" }, files: { type: "string", default: "500" } },
});
const examples = Object.values(VALID);
for (let seed = Number(values.seed); seed < Number(values.seed) + Number(values.files); seed++) {
  const random = seededRandom(seed);
  const text = generatedFile(random);
  check(`seed ${seed}`, text);
  for (const original of [text, text, examples[seed % examples.length]!]) {
    check(`seed ${seed}, mutated`, mutatedFile(original, random));
  }
}
const fields = compareValues({ protoc: path.join(installed, "bin", "protoc"), directory });
for (const difference of fields.differences) say(difference);
say(
  `protoc's values confirm ${fields.pairs - fields.differences.length} of ${fields.pairs} verdicts on changed fields`,
);
say(`protoc agrees on ${counts.valid} valid and ${counts.invalid} invalid files, and differs on ${counts.different}`);
say(`it rejects the value of a custom option, which is not checked here, in ${counts.customOptions} more`);
process.exitCode = counts.different + fields.differences.length === 0 ? 0 : 1;
