import { describe, expect, test } from "@jest/globals";
import { NO_PARTITIONS, withPartitions } from "./partition-set.ts";
import {
  decide,
  type Decision,
  isExpired,
  isOverdue,
  type Transaction,
  type TransactionEvent,
  type TransactionStatus,
  verified,
} from "./transaction-state.ts";

const NOW = 5000;
const FRESH = 900;
const AT = { topic: "t", partition: 0 };
const [CONCURRENT, MAPPING, INVALID_STATE, FENCED] = [51, 49, 48, 90];
const STATUSES: readonly TransactionStatus[] = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
];

/** Producer 7 with epoch 3. */
const transaction = (status: TransactionStatus, changes: Partial<Transaction> = {}): Transaction => ({
  status,
  producerId: 7,
  producerEpoch: 3,
  previousProducerId: -1,
  previousEpoch: -1,
  nextProducerId: -1,
  timeoutMs: 1000,
  partitions:
    status === "Ongoing" || status.startsWith("Prepare") ? withPartitions(NO_PARTITIONS, [AT]) : NO_PARTITIONS,
  startMs: status === "Empty" ? -1 : 100,
  updateMs: 200,
  version: 0,
  ...changes,
});

const on = (
  state: Transaction | null,
  event: TransactionEvent,
  { isChanging = false, newProducerId = FRESH as number | null } = {},
): Decision => decide({ transaction: state, isChanging }, event, { nowMs: NOW, newProducerId });

/** A decision as a short string: an error code, or the next state with its producer and the response. */
function said(decision: Decision): string {
  if (decision.kind === "takesProducerId") return "takes a producer id";
  const { errorCode, producerId, producerEpoch } = decision.answer;
  const answer = errorCode === 0 && producerId >= 0 ? `${producerId}/${producerEpoch}` : String(errorCode);
  if (decision.kind === "answer") return answer;
  const { next } = decision;
  return `${next.status} ${next.producerId}/${next.producerEpoch} → ${answer}`;
}

describe("InitProducerId", () => {
  const init = (expected: { producerId: number; producerEpoch: number } | null = null): TransactionEvent => ({
    kind: "init",
    timeoutMs: 2000,
    expected,
  });

  test("gives a new id a new producer id with epoch 0, whatever previous producer the request names", () => {
    expect(said(on(null, init()))).toBe("Empty 900/0 → 900/0");
    expect(said(on(null, init({ producerId: 3, producerEpoch: 4 })))).toBe("Empty 900/0 → 900/0");
    expect(said(on(null, init(), { newProducerId: null }))).toBe("takes a producer id");
  });

  test.each([
    ["Empty", "Empty 7/4 → 7/4"],
    ["CompleteCommit", "Empty 7/4 → 7/4"],
    ["CompleteAbort", "Empty 7/4 → 7/4"],
    ["Ongoing", "PrepareAbort 7/4 → 51"],
    ["PrepareCommit", "51"],
    ["PrepareAbort", "51"],
  ] as const)("in state %s: %s", (status, expected) => {
    expect(said(on(transaction(status), init()))).toBe(expected);
    expect(said(on(transaction(status), init({ producerId: 7, producerEpoch: 3 })))).toBe(expected);
    expect(said(on(transaction(status), init(), { isChanging: true }))).toBe("51");
  });

  test("adopts the producer's timeout and clears its last transaction", () => {
    const decision = on(transaction("CompleteCommit"), init());
    expect(decision).toMatchObject({
      next: { timeoutMs: 2000, startMs: -1, updateMs: NOW, partitions: NO_PARTITIONS },
    });
  });

  test("gives the same response to a retried request, and rejects any other epoch", () => {
    const bumped = on(transaction("CompleteAbort"), init({ producerId: 7, producerEpoch: 3 }));
    if (bumped.kind !== "change") throw new Error("the epoch is bumped");
    expect(said(on(bumped.next, init({ producerId: 7, producerEpoch: 3 })))).toBe("Empty 7/4 → 7/4");
    for (const producerEpoch of [2, 5]) {
      expect(said(on(bumped.next, init({ producerId: 7, producerEpoch })))).toBe(String(FENCED));
    }
    expect(said(on(bumped.next, init({ producerId: 8, producerEpoch: 4 })))).toBe(String(FENCED));
    const taken = on(bumped.next, init());
    if (taken.kind !== "change") throw new Error("another producer takes over");
    for (const producerEpoch of [3, 4]) {
      expect(said(on(taken.next, init({ producerId: 7, producerEpoch })))).toBe(String(FENCED));
    }
  });

  test("of an older epoch aborts nothing", () => {
    expect(said(on(transaction("Ongoing"), init({ producerId: 7, producerEpoch: 2 })))).toBe(String(FENCED));
  });

  test("allocates another producer id when the epochs are exhausted, and returns it to a retry", () => {
    const last = transaction("CompleteCommit", { producerEpoch: 32_766 });
    expect(said(on(last, init(), { newProducerId: null }))).toBe("takes a producer id");
    expect(said(on(last, init()))).toBe("Empty 900/0 → 900/0");
    const rotated = on(last, init({ producerId: 7, producerEpoch: 32_766 }));
    if (rotated.kind !== "change") throw new Error("the id is changed");
    let state = rotated.next;
    for (let repeated = 0; repeated < 3; repeated++) {
      const again = on(state, init({ producerId: 7, producerEpoch: 32_766 }), { newProducerId: 901 });
      expect(said(again)).toBe("Empty 900/0 → 900/0");
      if (again.kind === "change") state = again.next;
    }
    expect(said(on(state, init({ producerId: 7, producerEpoch: 32_765 })))).toBe(String(FENCED));
  });

  test("uses up one epoch however often an unwritten change is retried", () => {
    const open = transaction("Ongoing");
    expect([1, 2, 3].map(() => said(on(open, init())))).toEqual(Array(3).fill("PrepareAbort 7/4 → 51"));
  });

  test("fences the last epoch under another producer id, so that the transactional id is never stuck", () => {
    const fenced = on(transaction("Ongoing", { producerEpoch: 32_766 }), init());
    expect(said(fenced)).toBe("PrepareAbort 7/32767 → 51");
    if (fenced.kind !== "change") throw new Error("the transaction is aborted");
    const complete = on(fenced.next, { kind: "complete" });
    if (complete.kind !== "change") throw new Error("the transaction is complete");
    expect(said(complete)).toBe("CompleteAbort 900/0 → 0");
    expect(said(on(complete.next, init(), { newProducerId: 901 }))).toBe("Empty 900/1 → 900/1");
  });
});

describe("adding partitions", () => {
  const add = (changes: { partition?: number; producerId?: number; producerEpoch?: number } = {}): TransactionEvent => {
    const { partition = 0, producerId = 7, producerEpoch = 3 } = changes;
    return {
      kind: "add",
      producer: { producerId, producerEpoch },
      partitions: [{ topic: "t", partition }],
      version: 2,
    };
  };

  test.each([
    ["Empty", "Ongoing 7/3 → 0"],
    ["CompleteCommit", "Ongoing 7/3 → 0"],
    ["CompleteAbort", "Ongoing 7/3 → 0"],
    ["Ongoing", "0"],
    ["PrepareCommit", "51"],
    ["PrepareAbort", "51"],
  ] as const)("in state %s: %s", (status, expected) => {
    expect(said(on(transaction(status), add()))).toBe(expected);
  });

  test("starts a transaction once, and writes only new partitions", () => {
    expect(on(transaction("Empty"), add())).toMatchObject({ next: { startMs: NOW, version: 2 } });
    const more = on(transaction("Ongoing"), add({ partition: 1 }));
    expect(more).toMatchObject({ next: { startMs: 100, updateMs: NOW } });
    if (more.kind !== "change") throw new Error("the partition is added");
    expect([...more.next.partitions]).toEqual([["t", new Set([0, 1])]]);
  });

  test("checks for a pending change first, then the producer id, the epoch and the state", () => {
    const state = transaction("PrepareCommit");
    expect(said(on(state, add({ producerId: 8 }), { isChanging: true }))).toBe(String(CONCURRENT));
    expect(said(on(state, add({ producerId: 8, producerEpoch: 9 })))).toBe(String(MAPPING));
    expect(said(on(state, add({ producerEpoch: 2 })))).toBe(String(FENCED));
    expect(said(on(state, add({ producerEpoch: 4 })))).toBe(String(FENCED));
    expect(said(on(null, add()))).toBe(String(MAPPING));
  });

  test("is verified regardless of pending changes", () => {
    const producer = { producerId: 7, producerEpoch: 3 };
    const asked = [AT, { topic: "t", partition: 1 }];
    const codesIn = (state: Transaction | null, who = producer) => verified(state, who, asked);
    expect(codesIn(transaction("Ongoing"))).toEqual([0, 120]);
    expect(codesIn(transaction("Empty"))).toEqual([120, 120]);
    expect(codesIn(transaction("PrepareAbort"))).toEqual([51, 51]);
    expect(codesIn(transaction("Ongoing"), { ...producer, producerId: 8 })).toEqual([49, 49]);
    expect(codesIn(transaction("Ongoing"), { ...producer, producerEpoch: 2 })).toEqual([90, 90]);
    expect(codesIn(null)).toEqual([49, 49]);
  });
});

describe("EndTxn in version 1", () => {
  const end = (isCommit: boolean, producer = { producerId: 7, producerEpoch: 3 }): TransactionEvent => ({
    kind: "end",
    producer,
    isCommit,
    version: 0,
  });

  test.each([
    ["Ongoing", "PrepareCommit 7/3 → 0", "PrepareAbort 7/3 → 0"],
    ["PrepareCommit", "51", "48"],
    ["PrepareAbort", "48", "51"],
    ["CompleteCommit", "0", "48"],
    ["CompleteAbort", "48", "0"],
    ["Empty", "48", "48"],
  ] as const)("in state %s: commit %s, abort %s", (status, commit, abort) => {
    expect(said(on(transaction(status), end(true)))).toBe(commit);
    expect(said(on(transaction(status), end(false)))).toBe(abort);
  });

  test("accepts only the current epoch, and checks for a pending change last", () => {
    for (const status of STATUSES) {
      const state = transaction(status);
      expect(said(on(state, end(true, { producerId: 8, producerEpoch: 3 }), { isChanging: true }))).toBe("49");
      expect(said(on(state, end(true, { producerId: 7, producerEpoch: 2 }), { isChanging: true }))).toBe("90");
      expect(said(on(state, end(true, { producerId: 7, producerEpoch: 4 })))).toBe("90");
      expect(said(on(state, end(true), { isChanging: true }))).toBe("51");
    }
    expect(said(on(null, end(true)))).toBe(String(MAPPING));
  });

  test("keeps the producer's epoch", () => {
    const ended = on(transaction("Ongoing"), end(true));
    if (ended.kind !== "change") throw new Error("the transaction ends");
    const complete = on(ended.next, { kind: "complete" });
    expect(said(complete)).toBe("CompleteCommit 7/3 → 0");
    expect(complete).toMatchObject({ next: { partitions: NO_PARTITIONS, startMs: 100 } });
  });
});

describe("EndTxn in version 2", () => {
  const end = (isCommit: boolean, producerEpoch: number, producerId = 7): TransactionEvent => ({
    kind: "end",
    producer: { producerId, producerEpoch },
    isCommit,
    version: 2,
  });
  const [CURRENT, RETRY] = [3, 2];

  test.each([
    ["Ongoing", ["PrepareCommit 7/4 → 7/4", "90", "PrepareAbort 7/4 → 7/4", "90"]],
    ["PrepareCommit", ["90", "51", "90", "48"]],
    ["PrepareAbort", ["90", "48", "90", "51"]],
    ["CompleteCommit", ["48", "7/3", "CompleteAbort 7/4 → 7/4", "48"]],
    ["CompleteAbort", ["48", "48", "CompleteAbort 7/4 → 7/4", "7/3"]],
    ["Empty", ["48", "90", "CompleteAbort 7/4 → 7/4", "90"]],
  ] as const)("in state %s: commit, its retry, abort, its retry: %j", (status, expected) => {
    const state = transaction(status, { version: 2 });
    const asked = [end(true, CURRENT), end(true, RETRY), end(false, CURRENT), end(false, RETRY)];
    expect(asked.map((event) => said(on(state, event)))).toEqual(expected);
  });

  test("checks for a pending change first, then the producer id and the epoch", () => {
    for (const status of STATUSES) {
      const state = transaction(status);
      expect(said(on(state, end(true, 9, 8), { isChanging: true }))).toBe(String(CONCURRENT));
      expect(said(on(state, end(true, 9, 8)))).toBe(String(MAPPING));
      expect(said(on(state, end(true, 1)))).toBe(String(FENCED));
      expect(said(on(state, end(true, 4)))).toBe(String(FENCED));
    }
    expect(said(on(null, end(true, CURRENT)))).toBe(String(MAPPING));
  });

  test("continues with another producer id when the epochs are exhausted, and returns it to a retry", () => {
    const last = transaction("Ongoing", { producerEpoch: 32_766 });
    expect(said(on(last, end(true, 32_766), { newProducerId: null }))).toBe("takes a producer id");
    const ended = on(last, end(true, 32_766));
    // The markers still carry the old id.
    expect(said(ended)).toBe("PrepareCommit 7/32767 → 900/0");
    if (ended.kind !== "change") throw new Error("the transaction ends");
    expect(said(on(ended.next, end(true, 32_766)))).toBe(String(CONCURRENT));
    const complete = on(ended.next, { kind: "complete" });
    if (complete.kind !== "change") throw new Error("the transaction is complete");
    expect(said(complete)).toBe("CompleteCommit 900/0 → 0");
    expect(said(on(complete.next, end(true, 32_766)))).toBe("900/0");
    expect(said(on(complete.next, end(false, 32_766)))).toBe(String(INVALID_STATE));
    expect(said(on(complete.next, end(true, 32_765)))).toBe(String(MAPPING));
  });

  test("never gives a producer the epoch of its successor, whose last transaction ended in version 1", () => {
    for (const status of ["CompleteCommit", "CompleteAbort"] as const) {
      const ofSuccessor = transaction(status, { version: 0 });
      for (const isCommit of [true, false]) expect(said(on(ofSuccessor, end(isCommit, RETRY)))).toBe(String(FENCED));
    }
  });

  test("tells a producer whose transaction timed out to abort, and lets it continue", () => {
    const timedOut = on(transaction("Ongoing"), { kind: "timeOut" });
    expect(said(timedOut)).toBe("PrepareAbort 7/4 → 7/4");
    if (timedOut.kind !== "change") throw new Error("the transaction is aborted");
    const complete = on(timedOut.next, { kind: "complete" });
    if (complete.kind !== "change") throw new Error("the transaction is complete");
    expect(said(on(complete.next, end(true, CURRENT)))).toBe(String(INVALID_STATE));
    expect(said(on(complete.next, end(false, CURRENT)))).toBe("7/4");
  });
});

test("only an open transaction times out, and only an unused id expires", () => {
  const expirationMs = 1000;
  const seen = STATUSES.map((status) => {
    const state = transaction(status);
    return [status, isOverdue(state, 1101), isExpired(state, { nowMs: 1200, expirationMs })];
  });
  expect(seen).toEqual([
    ["Empty", false, true],
    ["Ongoing", true, false],
    ["PrepareCommit", false, false],
    ["PrepareAbort", false, false],
    ["CompleteCommit", false, true],
    ["CompleteAbort", false, true],
  ]);
  expect(isOverdue(transaction("Ongoing"), 1100)).toBe(false);
  // The transaction was started with a wrong clock.
  const [near, far] = [2100, 2101].map((startMs) => isOverdue(transaction("Ongoing", { startMs }), 1100));
  expect([near, far]).toEqual([false, true]);
  expect(isExpired(transaction("Empty"), { nowMs: 1199, expirationMs })).toBe(false);
  expect(said(on(transaction("Empty"), { kind: "timeOut" }))).toBe(String(CONCURRENT));
});
