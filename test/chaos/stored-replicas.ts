import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { PARTITIONS, TOPIC } from "../histories/workload.ts";
import { verify } from "./cluster.ts";
import type { Member } from "./member.ts";

/** Replicas roll their segments at different offsets, so the hash is of the concatenated segments. */
function hashOfLog(directory: string): string {
  const hash = createHash("sha256");
  const segments = readdirSync(directory).filter((name) => /^\d+\.log$/.test(name));
  for (const name of segments.sort()) hash.update(readFileSync(path.join(directory, name)));
  return hash.digest("hex");
}

/** Checks the directories of stopped brokers: by `tidemark verify`, and independently of it against each other. */
export async function storedReplicaFailures(brokers: readonly Member[]): Promise<string[]> {
  const failures: string[] = [];
  for (const broker of brokers) {
    const { code, out, err } = await verify(broker);
    if (code !== 0) failures.push(`tidemark verify rejects ${broker.options.name}: ${`${out}${err}`.trim()}`);
  }
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const name = `${TOPIC}-${partition}`;
    const hashes = new Set(brokers.map(({ options }) => hashOfLog(path.join(options.directory, name))));
    if (hashes.size > 1) failures.push(`the replicas of ${name} differ on disk`);
  }
  return failures;
}
