import { readdirSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { PARTITIONS, TOPIC } from "../harness/histories/workload.ts";
import { verify } from "./cluster.ts";
import type { Member } from "./member.ts";

const NAMES = Array.from({ length: PARTITIONS }, (_, partition) => `${TOPIC}-${partition}`);

/** The partition directories of the history's topic. */
export const historyReplicas = (brokers: readonly Member[]): string[] =>
  brokers.flatMap(({ options }) => NAMES.map((name) => path.join(options.directory, name)));

/** By rising offset. A segment that a running broker deletes meanwhile has the size 0. */
export function segmentsIn(directory: string): { file: string; baseOffset: number; sizeBytes: number }[] {
  const names = readdirSync(directory).filter((name) => /^\d+\.log$/.test(name));
  return names.sort().map((name) => {
    const file = path.join(directory, name);
    const sizeBytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    return { file, baseOffset: Number.parseInt(name, 10), sizeBytes };
  });
}

/** Replicas roll their segments at different offsets, so their concatenated segments are compared. */
const bytesOfLog = (directory: string): Buffer =>
  Buffer.concat(segmentsIn(directory).map(({ file }) => readFileSync(file)));

/** Each replica of a tiered topic drops segments by itself, so its log needs only to be a suffix of the longest. */
export function areReplicasEqual(logs: readonly Buffer[], { isTiered }: { isTiered: boolean }): boolean {
  const longest = logs.reduce((one, other) => (other.length > one.length ? other : one));
  return logs.every((log) => log.equals(isTiered ? longest.subarray(longest.length - log.length) : longest));
}

/** Checks the directories of stopped brokers: by `tidemark verify`, and independently of it against each other. */
export async function storedReplicaFailures(
  brokers: readonly Member[],
  topic: { isTiered: boolean },
): Promise<string[]> {
  const failures: string[] = [];
  for (const broker of brokers) {
    const { code, out, err } = await verify(broker);
    if (code !== 0) failures.push(`tidemark verify rejects ${broker.options.name}: ${`${out}${err}`.trim()}`);
  }
  const partitions = NAMES.map((name) => ({ name, ...topic }));
  if (topic.isTiered) partitions.push({ name: "untiered-0", isTiered: false });
  for (const { name, isTiered } of partitions) {
    const logs = brokers.map(({ options }) => bytesOfLog(path.join(options.directory, name)));
    if (!areReplicasEqual(logs, { isTiered })) failures.push(`the replicas of ${name} differ on disk`);
  }
  return failures;
}
