/*
 * node test/avro-java/main.ts [--seed N] [--pairs N]
 * Compares validity, printed text and compatibility of generated schemas with Apache Avro's Java library.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { parseArgs } from "node:util";
import { isTidemarkError } from "#base/errors.ts";
import { avro } from "#schemas/avro/language.ts";
import type { AvroSchema } from "#schemas/avro/model.ts";
import { mavenJars } from "#testing/maven.ts";
import { runToSuccess } from "#testing/processes.ts";
import { type AvroPair, avroPair } from "../harness/avro-pairs.ts";
import { compareUnits } from "./units.ts";

const SHOWN_MAX = 5;
const isRejection = (result: string): boolean => result.startsWith("rejected: ");
const javaArguments = (jars: string): string[] => [
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  "-cp",
  path.join(jars, "*"),
];

/** In the form that Verdicts.java writes. */
function ourResults({ reference, texts }: AvroPair): string[] {
  const references = reference === "" ? [] : [{ name: "reference", text: reference }];
  const schemas: AvroSchema[] = [];
  const printed = texts.map((text) => {
    try {
      const schema = avro.parse({ text, references });
      schemas.push(schema);
      // Java validates a referenced schema again, whereas the registry has done that when it was registered.
      const all = [...references.map((one) => avro.parse({ text: one.text, references: [] })), schema];
      const violation = all.map(avro.violation!).find((one) => one !== null) ?? null;
      return violation === null ? avro.print(schema, "text") : `rejected: ${violation}`;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      return `rejected: ${error.message}`;
    }
  });
  if (printed.some(isRejection)) return printed;
  const verdicts = [0, 1].map((side) => {
    const found = avro.incompatibilities({ reader: schemas[side]!, writer: schemas[1 - side]!, changed: "reader" });
    return found.length === 0 ? "COMPATIBLE" : "INCOMPATIBLE";
  });
  return [...printed, ...verdicts];
}

async function javaResults(jars: string, pairs: readonly AvroPair[]): Promise<string[][]> {
  const directory = mkdtempSync(path.join(tmpdir(), "avro-java-"));
  try {
    const [input, output] = [path.join(directory, "pairs"), path.join(directory, "results")];
    const encoded = (text: string): string => Buffer.from(text).toString("base64");
    writeFileSync(input, pairs.map(({ reference, texts }) => [reference, ...texts].map(encoded).join()).join("\n"));
    const args = javaArguments(jars);
    await runToSuccess({ file: "java", args }, [path.join(import.meta.dirname, "Verdicts.java"), input, output]);
    const lines = readFileSync(output, "utf8").trimEnd().split("\n");
    return lines.map((line) => line.split(",").map((result) => Buffer.from(result, "base64").toString()));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Names the way in which two results agree; null if they differ. */
function agreementOf({ ours, java }: { readonly ours: string; readonly java: string }): string | null {
  if (isRejection(ours) && isRejection(java)) return "invalid schemas";
  if (ours === java) return ours.endsWith("COMPATIBLE") ? `${ours.toLowerCase()} verdicts` : "equal texts";
  // Java's parser crashes on some valid defaults of recursive records, and then gives no verdicts either.
  if (/Schema fields not set yet|NullPointerException.*"(reader|writer)" is null/.test(java)) return "crashes of Java";
  return ours === "INCOMPATIBLE" && java.includes("matches multiple fields") ? "incompatible verdicts" : null;
}

const { values } = parseArgs({ options: { seed: { type: "string" }, pairs: { type: "string" } } });
const [firstSeed, count] = [Number(values.seed ?? 1), Number(values.pairs ?? 10_000)];
const jars = await mavenJars(import.meta.dirname);
if (!jars.ok) {
  console.log(`avro check: needs Java and Maven: ${jars.reason}`);
  process.exit(1);
}
const pairs = Array.from({ length: count }, (_, at) => avroPair(firstSeed + at));
const fromJava = await javaResults(jars.folder, pairs);
const agreements = new Map<string, number>();
let differences = 0;
for (const [at, pair] of pairs.entries()) {
  for (const [index, ours] of ourResults(pair).entries()) {
    const java = fromJava[at]![index]!;
    const agreement = agreementOf({ ours, java });
    if (agreement !== null) agreements.set(agreement, (agreements.get(agreement) ?? 0) + 1);
    else if (++differences <= SHOWN_MAX)
      console.log(`SEED=${firstSeed + at} PAIRS=1, result ${index}\n  Java: ${java}\n  ours: ${ours}`);
  }
}
const units = await compareUnits(javaArguments(jars.folder));
agreements.set("verdicts on units", units.pairs - units.differences.length);
differences += units.differences.length;
for (const difference of units.differences.slice(0, SHOWN_MAX)) console.log(difference);
if (count === 1) console.log([pairs[0]!.reference, ...pairs[0]!.texts].join("\n").replace(/\n +/g, " "));
const summary = [...agreements.keys()].sort().map((name) => `${agreements.get(name)} ${name}`);
console.log(`avro check: ${count} pairs, ${summary.join(", ")}, ${differences} differences`);
process.exitCode = differences === 0 ? 0 : 1;
