import { existsSync, readdirSync, statSync } from "node:fs";
import path from "node:path";
import { sleep } from "../../test/harness/measurement/machine.ts";
import { deleteTopic } from "../../test/harness/protocol/requests.ts";
import { type RunningBroker, until, withConnection } from "../../test/harness/systems/system.ts";
import { folderOf, type Pair } from "./context.ts";

/** By default, Kafka keeps the files of a deleted topic for a minute, and several rounds would fill the disk. */
export const promptDeletion = { "log.segment.delete.delay.ms": "1000" };

/** Allows for logs and metadata that grow meanwhile. */
const GROWTH_BYTES_MAX = 200e6;
const BLOCK_BYTES = 512;

const directoryOf = ({ system, running }: Pair): string =>
  folderOf(system, { hasTls: running.brokers[0]?.access !== undefined });

/** @throws Error if a directory disappears during the scan */
function diskBytesOf(pair: Pair): number {
  const directory = directoryOf(pair);
  const blocks = readdirSync(directory, { recursive: true, encoding: "utf8" }).map(
    (name) => statSync(path.join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0,
  );
  return blocks.reduce((sum, count) => sum + count, 0) * BLOCK_BYTES;
}

/**
 * Waits until every replica of `topic` has its `leader-epoch-checkpoint`. Tidemark creates that file in the background
 * after a log's first record, one log at a time (docs/adr/0008).
 */
export async function untilEpochsSaved(pair: Pair, topic: string): Promise<void> {
  const scan = (): string[] => readdirSync(directoryOf(pair), { recursive: true, encoding: "utf8" });
  let files = (await until("the files of the data", scan, { limitMs: 10_000 }))
    .filter((name) => path.basename(name).replace(/-\d+$/, "") === topic)
    .map((name) => path.join(directoryOf(pair), name, "leader-epoch-checkpoint"));
  if (files.length === 0) throw new Error(`${directoryOf(pair)} has no replica of ${topic}`);
  const areSaved = (): boolean => (files = files.filter((file) => !existsSync(file))).length === 0;
  await until(`${pair.system.name} to save the epochs of ${topic}`, areSaved, { limitMs: 300_000, stepMs: 500 });
}

/**
 * Runs `use`, which creates `topics`. Even if `use` fails, deletes the topics and waits until their files are gone, so
 * that the disk does not fill and the deletion does not run during the other system's round.
 */
export async function deletingAfter<T>(pair: Pair, topics: readonly string[], use: () => Promise<T>): Promise<T> {
  const before = await until("the size of the data", async () => diskBytesOf(pair), { limitMs: 10_000 });
  try {
    return await use();
  } finally {
    const broker = pair.running.brokers[0] as RunningBroker;
    for (const topic of topics) await withConnection(broker, (connection) => deleteTopic(connection, topic));
    await until(
      `${pair.system.name} to delete ${topics.join(", ")}`,
      async () => {
        await sleep(200);
        return diskBytesOf(pair) <= before + GROWTH_BYTES_MAX || undefined;
      },
      { limitMs: 120_000 },
    );
  }
}

/** {@link deletingAfter} for topics that `use` creates in every system. */
export function deletingAfterAll<T>(
  pairs: readonly Pair[],
  topics: readonly string[],
  use: () => Promise<T>,
): Promise<T> {
  const [pair, ...others] = pairs;
  return pair === undefined ? use() : deletingAfter(pair, topics, () => deletingAfterAll(others, topics, use));
}
