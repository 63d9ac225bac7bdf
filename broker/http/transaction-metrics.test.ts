import { expect, test } from "@jest/globals";
import { Metrics } from "#base/metrics.ts";
import { NO_PARTITIONS } from "../transactions/partition-set.ts";
import type { Transaction, TransactionStatus } from "../transactions/transaction-state.ts";
import { addTransactionMetrics } from "./transaction-metrics.ts";

const transaction = (status: TransactionStatus, startMs: number): Transaction => ({
  status,
  startMs,
  producerId: 1,
  producerEpoch: 0,
  previousProducerId: -1,
  previousEpoch: -1,
  nextProducerId: -1,
  timeoutMs: 1000,
  partitions: NO_PARTITIONS,
  updateMs: startMs,
  version: 2,
});

test("transactions are counted by their state, with the age of the oldest that readers wait for", () => {
  const metrics = new Metrics();
  const all = [
    transaction("Ongoing", 7000),
    transaction("PrepareCommit", 4000),
    transaction("CompleteCommit", 1000),
    transaction("Empty", -1),
  ];
  const partitions = [
    { isLoaded: true, transactions: () => all },
    { isLoaded: false, transactions: () => [] },
  ];
  addTransactionMetrics(metrics, { partitions, timedOutCount: 3, nowMs: () => 10_000 });
  const read = Object.fromEntries(
    metrics
      .read()
      .map(({ name, samples }) => [
        name,
        [...samples]
          .filter(({ value }) => value > 0)
          .map(({ labels, value }) => [...Object.values(labels), value].join(" ")),
      ]),
  );
  expect(read).toEqual({
    tidemark_transactional_ids: ["Empty 1", "Ongoing 1", "PrepareCommit 1", "CompleteCommit 1"],
    tidemark_transactions_open: ["2"],
    tidemark_transaction_oldest_seconds: ["6"],
    tidemark_transactions_timed_out_total: ["3"],
    tidemark_transaction_partitions_loading: ["1"],
  });
});
