import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { FIRST_OFFSET, type LeaderEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { LogFixture } from "../../storage/testing/log-fixture.ts";
import { CoordinatorScene } from "../../testing/coordinator-scene.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { StoredTransactions } from "../../transactions/stored-transactions.ts";
import { transactionRecord } from "../../transactions/transaction-records.ts";
import { decide, type TransactionEvent, transactionStatuses } from "../../transactions/transaction-state.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { closingBatches } from "./closing-batches.ts";
import { transactionOf } from "./testing/transactions.ts";

const HEAP_BYTES = 1 << 28;

/** The closing batches of a log with `batches`. A second leader must find nothing to add. */
async function closed(topic: string, batches: readonly Uint8Array[]) {
  const fixture = new LogFixture();
  const log = await fixture.open();
  const closing = { topic, log, logger: silent, logStart: FIRST_OFFSET, committed: new Set<number>() };
  const clock = Object.assign(fixture.clock, { soon: queueMicrotask });
  const appendAndClose = (next: readonly Uint8Array[]): Promise<Uint8Array[]> => {
    for (const batch of next) log.appendAsLeader(new Uint8Array(batch), { leaderEpoch: 0 as LeaderEpoch, nowMs: 0 });
    return closingBatches({ ...closing, clock, endOffset: log.logEnd, producers: "kept" });
  };
  const added = await appendAndClose(batches);
  expect(await appendAndClose(added)).toEqual([]);
  return added;
}

describe("transactional ids", () => {
  async function restored() {
    const records = transactionStatuses.map((status) => transactionRecord(status, transactionOf(status)));
    const batch = buildBatch(records.map((record) => ({ ...record, timestamp: 0 })));
    const stored = new StoredTransactions();
    stored.apply([batch, ...(await closed(TRANSACTIONS_TOPIC, [batch]))]);
    return [...stored.transactions.values()];
  }

  test("keep their decided outcomes, and ongoing transactions abort", async () => {
    const outcomes = ["Empty", "CompleteAbort", "CompleteCommit", "CompleteAbort", "CompleteCommit", "CompleteAbort"];
    expect((await restored()).map(({ status }) => status)).toEqual(outcomes);
  });

  test("fence the source's producers in any epoch, and give the next producer a new producer id", async () => {
    const given = { nowMs: 0, newProducerId: 1000 };
    for (const transaction of await restored()) {
      const state = { transaction, isChanging: false };
      const events = [4, 5, 6, 32_766].flatMap((producerEpoch): TransactionEvent[] => {
        const producer = { producerId: 1, producerEpoch };
        return [
          { kind: "init", timeoutMs: 1, expected: producer },
          { kind: "add", producer, partitions: [], version: 2 },
          ...[1, 2].map((version) => ({ kind: "end", producer, isCommit: true, version }) as const),
        ];
      });
      for (const event of events) {
        expect(decide(state, event, given)).toMatchObject({ answer: { errorCode: kafkaErrors.PRODUCER_FENCED } });
      }
      expect(decide(state, { kind: "init", timeoutMs: 1, expected: null }, given)).toMatchObject({
        answer: { errorCode: 0, producerId: 1000, producerEpoch: 0 },
      });
    }
  });
});

test("groups of every protocol are empty, and new members join at once", async () => {
  const source = await CoordinatorScene.start(HEAP_BYTES);
  const join = async (scene: CoordinatorScene, memberId: string): Promise<number[]> => [
    await scene.settled(scene.joinClassic("classic")),
    await scene.settled(scene.consumerHeartbeat("consumer", { memberId })),
    await scene.settled(scene.shareHeartbeat("share", { memberId })),
  ];
  const statesIn = async ({ client }: CoordinatorScene): Promise<string[]> =>
    (await client.request(listGroups, 5, { statesFilter: [], typesFilter: [] })).groups.map(
      ({ groupState }) => groupState,
    );
  await join(source, "old");
  const log = source.broker.context.replicas.getByName(OFFSETS_TOPIC, 0) as unknown as FakeReplica;
  for (const batch of await closed(
    OFFSETS_TOPIC,
    log.kept.map(({ bytes }) => bytes),
  ))
    log.append(batch, { acks: -1, nowMs: 0 });

  const restored = await CoordinatorScene.start(HEAP_BYTES, source);
  expect(await statesIn(restored)).toEqual(["Empty", "Empty", "Empty"]);
  const survivor = restored.consumerHeartbeat("consumer", { memberId: "old", memberEpoch: 2 });
  expect(await restored.settled(survivor)).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  expect(await join(restored, "new")).toEqual([0, 0, 0]);
  expect(await statesIn(restored)).toEqual(["Stable", "Stable", "Stable"]);
});
