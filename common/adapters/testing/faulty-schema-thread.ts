import { threadId } from "node:worker_threads";
import { serveSchemaJobs } from "../thread-schema-worker.ts";

/* A schema's text names the fault. Any other job returns the thread's id and, for a comparison, its versions. */
serveSchemaJobs((job) => {
  const { text } = job.schema;
  const kept: unknown[] = [];
  if (text === "block") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  if (text === "throw") throw new Error("a bug");
  if (text === "spin" || text === "allocate") for (;;) if (text === "allocate") kept.push({ length: kept.length });
  if (job.kind !== "compare") return { kind: "done", value: String(threadId) };
  const versions = job.versions.map(({ version }) => String(version));
  return { kind: "done", value: versions.includes(text) ? versions : [] };
});
