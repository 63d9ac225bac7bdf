import { produce } from "#protocol/apis/00-produce.ts";
import { decodePoint } from "../../../broker/backup/format/point-codec.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { LogReader, type ReadLog } from "../clients/log-reader.ts";
import { Routes } from "../clients/routes.ts";
import type { ExpectedLog } from "../oracle/invariant-23-restored-records.ts";
import type { RestoredLog } from "../oracle/invariant-24-restored-transactions.ts";
import type { Bucket } from "../world/object-store.ts";
import type { DrivenCluster } from "./driven-cluster.ts";
import { retried } from "./restored-reads.ts";

/* What a cluster does after its restore. */

/** Appends a record to each partition that clients may write to. Returns what these partitions have then. */
export function appendRecords(driven: DrivenCluster, restored: readonly RestoredLog[]): ExpectedLog[] {
  const logs = restored.map(({ expected }) => expected).filter(({ isInternal }) => !isInternal);
  const step = { topics: logs.map(({ topic }) => topic), state: () => "a restored partition takes no record" };
  return driven.withClient(step, (client) => {
    const routes = new Routes(client);
    const append = async (log: ExpectedLog): Promise<ExpectedLog> => {
      const { topic: name, partition } = log;
      const place = { kind: "leader", topic: name, partition } as const;
      const records = buildBatch([{ key: "appended", value: name, timestamp: client.process.clock.now() }]);
      const topicData = [{ name, partitionData: [{ index: partition, records }] }];
      const body = { transactionalId: null, acks: -1, timeoutMs: 1500, topicData };
      await retried(client, async () => {
        const response = await (await routes.to(place))?.ask(produce, 11, body as never);
        if (response?.responses[0]?.partitionResponses[0]?.errorCode === 0) return true;
        routes.forget(place);
        return null;
      });
      return extended(log, await new LogReader(client, log).read());
    };
    return Promise.all(logs.map(append));
  });
}

/** A backup may have records that the cluster has compacted by now. */
function extended(log: ExpectedLog, read: ReadLog): ExpectedLog {
  const records = [...log.records.filter(({ offset }) => !read.records.has(offset)), ...read.records.values()];
  const outcomes = new Map(log.outcomes);
  for (const { offset, isTransactional, isVisible } of read.records.values()) {
    if (isTransactional) outcomes.set(offset, isVisible);
  }
  return { ...log, endOffset: read.endOffset, records: records.sort((a, b) => a.offset - b.offset), outcomes };
}

/** Runs the cluster until its own store has a complete restore point with these logs. Returns that bucket. */
export function untilBackedUp(driven: DrivenCluster, logs: readonly ExpectedLog[]): Bucket {
  const objects: Bucket = driven.cluster.objectStore?.objects ?? new Map();
  const isCovering = ([key, { bytes }]: [string, { bytes: Uint8Array }]): boolean => {
    const point = key.includes("/points/") && !key.endsWith("-partial") ? decodePoint(bytes) : null;
    return logs.every(({ topic, partition, endOffset }) => {
      const topicId = driven.topics.find(({ name }) => name === topic)?.topicId;
      const entry = point?.partitions.find((one) => one.topicId === topicId && one.partition === partition);
      return entry !== undefined && entry.endOffset >= endOffset;
    });
  };
  let checkedSize = -1;
  driven.until(() => {
    const isNew = checkedSize !== objects.size;
    checkedSize = objects.size;
    return isNew && objects.entries().some(isCovering) ? null : "the restored cluster has no complete restore point";
  });
  return new Map(objects);
}
