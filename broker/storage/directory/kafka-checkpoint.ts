import { textOf } from "#base/checked-file.ts";
import type { Offset } from "#base/ids.ts";

const LINE = /^(\S+) (\d+) (\d{1,16})$/;

/** Kafka's checkpoint files, by the offset that each holds. */
export const KAFKA_CHECKPOINT_NAMES = {
  recoveryPoint: "recovery-point-offset-checkpoint",
  logStart: "log-start-offset-checkpoint",
  highWatermark: "replication-offset-checkpoint",
  cleanedEnd: "cleaner-offset-checkpoint",
} as const;

export type Mark = keyof typeof KAFKA_CHECKPOINT_NAMES;

export const MARKS = Object.keys(KAFKA_CHECKPOINT_NAMES) as readonly Mark[];

/** Kafka's format: "0", the count, then lines of topic, partition and offset. Keys are `<topic>-<partition>`. */
export function encodeKafkaCheckpoint(offsets: Iterable<readonly [folder: string, value: Offset]>): Uint8Array {
  const lines = Array.from(offsets, ([folder, value]) => {
    const dash = folder.lastIndexOf("-");
    return `${folder.slice(0, dash)} ${folder.slice(dash + 1)} ${value}\n`;
  });
  return Buffer.from(`0\n${lines.length}\n${lines.join("")}`);
}

/** Null if the content is malformed. */
export function decodeKafkaCheckpoint(content: Uint8Array): Map<string, Offset> | null {
  const [version, count, ...lines] = textOf(content).trimEnd().split("\n");
  if (version !== "0" || count !== String(lines.length)) return null;
  const offsets = new Map<string, Offset>();
  for (const line of lines) {
    const [, topic, partition, value] = LINE.exec(line) ?? [];
    if (value === undefined || !Number.isSafeInteger(Number(value))) return null;
    offsets.set(`${topic}-${partition}`, Number(value) as Offset);
  }
  return offsets;
}
