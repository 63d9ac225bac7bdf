import { type DrivenCluster, RestoreViolation } from "../backup/driven-cluster.ts";
import type { Expectation } from "../backup/expectation.ts";
import { retried } from "../backup/restored-reads.ts";
import { LogReader } from "../clients/log-reader.ts";
import { MirrorClient } from "../clients/mirror-client.ts";
import { nameOfLog } from "../oracle/invariant-23-restored-records.ts";
import type { RestoredLog } from "../oracle/invariant-24-restored-transactions.ts";
import { PREFIX_OF_SOURCE, PRODUCERS_FORGOTTEN, SOURCE_OUTCOMES } from "../oracle/invariant-37-mirrored-logs.ts";
import { keyOfCollision, produceColliding } from "./colliding-producer.ts";
import { MIRRORED_TOPIC } from "./mirror-plan.ts";
import type { SimulatedMirror } from "./simulated-mirror.ts";

export type MirrorHistory = Pick<SimulatedMirror, "sources" | "closingAtMs">;

/**
 * A restored mirror is still a mirror, and its logs end where the restore point's did, so that copying could continue.
 * It is then promoted by force, because readers wait for its open transactions. Returns whether it was a mirror.
 */
export function promoteRestored(restored: DrivenCluster, history: MirrorHistory, expectation: Expectation): boolean {
  const logs = expectation.logs.filter(({ topic }) => topic === MIRRORED_TOPIC);
  const rowOf = () => restored.topics.find(({ name }) => name === MIRRORED_TOPIC);
  const row = rowOf();
  if (row?.mirror === undefined) {
    if (history.closingAtMs <= expectation.storedMs || logs.every(({ endOffset }) => endOffset === 0)) return false;
    throw new RestoreViolation(PREFIX_OF_SOURCE, "the restored topic is writable, although it was not promoted");
  }
  let mirror: MirrorClient | undefined;
  const state = (): string => `the restored mirror is not promoted: ${mirror?.state}`;
  restored.withClient({ topics: [MIRRORED_TOPIC], state }, async (client) => {
    const own = (mirror = new MirrorClient(client, MIRRORED_TOPIC));
    for (const log of logs) {
      const logEnd = await retried(client, async () => {
        const end = (await own.append({ partition: log.partition }))?.logEnd ?? -1;
        return end < 0 ? null : end;
      });
      if (logEnd === log.endOffset) continue;
      throw new RestoreViolation(PREFIX_OF_SOURCE, `${nameOfLog(log)} ends at ${logEnd} instead of ${log.endOffset}`);
    }
    while (rowOf()?.mirror !== undefined) await own.promote(row, { isForced: true, continues: () => true });
  });
  return true;
}

/** No record is visible unless the restore point has the source's commit marker for it. */
export function checkRestoredOutcomes(history: MirrorHistory, logs: readonly RestoredLog[]): void {
  for (const { expected, read } of logs) {
    for (const { offset, isVisible, isTransactional } of read.records.values()) {
      const marker = history.sources[expected.partition]?.transactions.get(offset)?.marker;
      if (!isVisible || !isTransactional || marker === undefined) continue;
      if (marker?.isCommit === true && marker.offset < expected.endOffset) continue;
      throw new RestoreViolation(SOURCE_OUTCOMES, `${nameOfLog(expected)} shows the uncommitted offset ${offset}`);
    }
  }
}

/** Each restored partition stores the batch of a new producer that has the id of a mirrored one. */
export function checkNewProducers(
  driven: DrivenCluster,
  history: MirrorHistory,
  restored: readonly RestoredLog[],
): void {
  const logs = restored.map(({ expected }) => expected);
  const step = { topics: logs.map(({ topic }) => topic), state: () => "a restored mirror takes no new producer" };
  driven.withClient(step, async (client) => {
    for (const log of logs) {
      const { topic, partition, records } = log;
      // The cluster that was backed up has used even ids only.
      const id = records.findLast(({ producerId }) => producerId % 2 === 1)?.producerId ?? -1;
      const count = history.sources[partition]?.firstCounts.get(id);
      if (count === undefined) continue;
      const collision = { partition, id, count, nowMs: client.process.clock.now() };
      const result = await produceColliding(new MirrorClient(client, topic), collision);
      if ("problem" in result) throw new RestoreViolation(PRODUCERS_FORGOTTEN, `${nameOfLog(log)}: ${result.problem}`);
      const stored = (await new LogReader(client, log).read()).records.get(result.baseOffset);
      if (stored?.key === keyOfCollision(id, 0)) continue;
      const what = `acknowledges the new producer ${id} at offset ${result.baseOffset}, but has not stored its batch`;
      throw new RestoreViolation(PRODUCERS_FORGOTTEN, `${nameOfLog(log)} ${what}`);
    }
  });
}
