import { hash } from "node:crypto";
import { isTidemarkError } from "../base/errors.ts";
import type { FingerprintedSchema, SchemaJob, SchemaJobResult, SchemaWorker, TypedSource } from "./job-types.ts";
import { languages } from "./languages.ts";
import { checkSize } from "./limits.ts";
import type { Incompatibility, SchemaLanguage } from "./schema-language.ts";

const MESSAGES_MAX = 20;

/** Runs jobs in the calling thread, without a limit of CPU time: for the simulator and tests. */
export const inlineSchemaWorker: SchemaWorker = {
  run: async (job) => runSchemaJob(job),
  release: () => {},
};

/** Throws only because of a bug. */
export function runSchemaJob<Job extends SchemaJob>(job: Job): SchemaJobResult<Job> {
  try {
    return { kind: "done", value: valueOf(job) } as SchemaJobResult<Job>;
  } catch (error) {
    if (!isTidemarkError(error) || error.code !== "BAD_INPUT") throw error;
    return { kind: "invalid", message: invalid(job.schema, error.message) };
  }
}

const invalid = ({ type }: TypedSource, problem: string): string => `Invalid ${type} schema: ${problem}`;

function valueOf(job: SchemaJob): FingerprintedSchema | string | string[] {
  const { type } = job.schema;
  const language = languages[type];
  checkSize(job.schema);
  const parsed = language.parse(job.schema);
  if (job.kind === "print") return language.print(parsed, job.form);
  if (job.kind === "compare") return compare(job, language, parsed);
  const indexing = language.indexing?.(parsed, { normalize: job.normalize === true }) ?? null;
  const isRewritten = indexing !== null && indexing.text !== job.schema.text;
  const stored = isRewritten ? language.parse({ ...job.schema, text: indexing.text }) : parsed;
  const { text, normalized, form, formOnly } = language.canonical(stored);
  // The stored text is parsed again for every comparison.
  checkSize({ ...job.schema, text });
  const fingerprintOf = (part: string): string => hash("sha256", `${type}\n${part}`, "base64url");
  const violation = language.violation?.(parsed) ?? null;
  return {
    text,
    fingerprint: fingerprintOf(normalized),
    form,
    formFingerprint: formOnly === "" ? "" : fingerprintOf(formOnly),
    violation: violation === null ? null : invalid(job.schema, violation),
    ...(indexing && {
      indexing: {
        countedEntries: indexing.countedEntries === "" ? "" : fingerprintOf(indexing.countedEntries),
        fingerprints: indexing.equivalents.map(fingerprintOf),
      },
    }),
  };
}

function compare(job: SchemaJob & { kind: "compare" }, language: SchemaLanguage<unknown>, parsed: unknown): string[] {
  if (!job.backward && !job.forward) return [];
  for (const { version, schema } of job.versions) {
    if (schema.type !== job.schema.type) {
      const problem = `Version ${version} has the type ${schema.type}, and the new schema has ${job.schema.type}`;
      return [`${problem} (SCHEMA_TYPE_CHANGED). To make it compatible, keep the type, or use another subject.`];
    }
    const old = language.parse(schema);
    const comparesValues = version === job.valuesVersion;
    const backward = job.backward
      ? language.incompatibilities({ reader: parsed, writer: old, changed: "reader", comparesValues })
      : [];
    const forward = job.forward
      ? language.incompatibilities({ reader: old, writer: parsed, changed: "writer", comparesValues })
      : [];
    const messages = [
      ...backward.map((found) => messageOf(`The new schema cannot read data of version ${version}`, found)),
      ...forward.map((found) => messageOf(`Version ${version} cannot read data of the new schema`, found)),
    ];
    const omitted = messages.splice(MESSAGES_MAX).length;
    if (omitted > 0) messages.push("Further incompatibilities are not listed.");
    if (messages.length > 0) return messages;
  }
  return [];
}

const messageOf = (direction: string, { rule, path, problem, remedy }: Incompatibility): string =>
  `${direction}${path === "" ? "" : ` at ${path}`}: ${problem} (${rule}). To make it compatible, ${remedy}.`;
