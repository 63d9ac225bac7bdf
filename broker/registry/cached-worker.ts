import { createHash } from "node:crypto";
import { LRUCache } from "lru-cache/raw";
import type { ThreadCharge } from "#contract/registry.ts";
import type { SchemaJob, SchemaJobResult, SchemaWorker } from "#schemas/job-types.ts";

const CHARACTERS_MAX = 2 * 1024 * 1024;
const ENTRY_CHARACTERS = 256;

type Done = SchemaJobResult & { kind: "done" };

const charactersOf = ({ value }: Done): number =>
  ENTRY_CHARACTERS + (typeof value === "string" ? value : "text" in value ? value.text : "").length;

/** Remembers recent results by a hash of their input: every starting producer registers its schema again. */
export class CachedWorker {
  readonly #worker: SchemaWorker;
  readonly #results = new LRUCache<string, Done>({ maxSize: CHARACTERS_MAX, sizeCalculation: charactersOf });

  constructor(worker: SchemaWorker) {
    this.#worker = worker;
  }

  async run<Job extends SchemaJob>(job: Job, charge?: ThreadCharge): Promise<SchemaJobResult<Job>> {
    if (job.kind === "compare") return this.#worker.run(job, charge);
    const key = keyOf(job);
    const result: SchemaJobResult = this.#results.get(key) ?? (await this.#worker.run(job, charge));
    if (result.kind === "done") this.#results.set(key, result);
    return result as SchemaJobResult<Job>;
  }
}

function keyOf(job: SchemaJob): string {
  const { type, text, references } = job.schema;
  const hash = createHash("sha256").update(`${job.kind === "print" ? job.form : job.kind} ${type}`);
  if (job.kind === "canonicalize" && job.normalize === true) hash.update(" normalize");
  for (const part of [text, ...references.flatMap((reference) => [reference.name, reference.text])]) {
    // UTF-8 would encode all lone surrogates alike.
    hash.update(` ${part.length} `).update(part, "utf16le");
  }
  return hash.digest("base64");
}
