import path from "node:path";
import { fetchRecords, metadata, recordBatch } from "../../test/harness/protocol/requests.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import { packagedCommand } from "../../test/harness/systems/packaged.ts";
import {
  anyOf,
  bootstrapOf,
  end,
  produceSurely,
  type Running,
  start,
  until,
  withConnection,
} from "../../test/harness/systems/system.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { DIRECTORY } from "../tiering/bench.ts";

export interface Clusters {
  readonly jars: string;
  /** One Kafka server. */
  readonly source: Running;
  readonly target: Running;
  /** The pid of `tidemark mirror run`, which copies the topics whose names start with "mirrored". */
  readonly mirror: number;
}

export const startCopier = (name: string, program: string, args: readonly string[]): number =>
  start(program, args, { folder: DIRECTORY, logFile: path.join(DIRECTORY, `${name}.log`) });

export async function withClusters(use: (clusters: Clusters) => Promise<void>, isTargetAlone = false): Promise<void> {
  const jars = await requiredJars();
  const source = await kafkaSystem(jars).start(path.join(DIRECTORY, "source"), { isAlone: true });
  const target = await packagedTidemark.start(path.join(DIRECTORY, "target"), { isAlone: isTargetAlone });
  const flags = ["--from", bootstrapOf(source), "--bootstrap", bootstrapOf(target), "--topics", "mirrored*"];
  const mirror = startCopier("mirror", process.execPath, [await packagedCommand(), "mirror", "run", ...flags]);
  try {
    await use({ jars, source, target, mirror });
  } finally {
    await end([mirror], 0);
    await Promise.all([source.stop(), target.stop()]);
  }
}

/** Calls `use` for all partitions of a topic at once, with a connection to each one's leader. */
async function onLeaders<T>(
  { brokers }: Running,
  topic: string,
  use: (connection: Connection, partition: number) => Promise<T>,
): Promise<T[]> {
  const { partitions } = await withConnection(brokers[0]!, (connection) => metadata(connection, topic));
  if (partitions.length === 0 || partitions.some(({ leader }) => leader < 0)) throw new Error(`${topic} has no leader`);
  const results = brokers.map((broker) =>
    withConnection(broker, (connection) =>
      Promise.all(
        partitions.flatMap(({ leader, partition }) => (leader === broker.id ? use(connection, partition) : [])),
      ),
    ),
  );
  return (await Promise.all(results)).flat();
}

export async function writeToEachPartition(running: Running, topics: readonly string[]): Promise<void> {
  const batch = recordBatch({ count: 1, valueBytes: 1000, timestampMs: Date.now() });
  for (const topic of topics) {
    await onLeaders(running, topic, (connection, partition) => produceSurely(connection, { topic, partition, batch }));
  }
}

/** Waits until the target's high watermarks add up to `records`. */
export async function untilCopied(
  target: Running,
  { topic, records, copier }: { topic: string; records: number; copier: number },
): Promise<void> {
  const isCopied = async (): Promise<boolean> => {
    const ends = await onLeaders(target, topic, (connection, partition) =>
      fetchRecords(connection, { topic, partition, offset: 0, maxBytes: 1 }),
    );
    return ends.reduce((sum, { highWatermark }) => sum + highWatermark, 0) >= records;
  };
  await until(`the copy of ${topic}`, isCopied, { limitMs: 600_000, stepMs: 100, hasExited: anyOf([copier]) });
}
