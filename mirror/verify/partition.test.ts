import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { endMarker, FORGET_PRODUCERS_EPOCH } from "#protocol/records/end-marker.ts";
import { attributeBits, emptyBatch, lastOffsetOf, stampPosition, withBody } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { filterBatch } from "#protocol/records/record-filter.ts";
import { liveKeyMismatch } from "./live-keys.ts";
import { Log, type Side } from "./log.ts";
import { type PartitionPair, partitionDifferences } from "./partition.ts";

const HOUR_MS = 3_600_000;
const PRODUCER = { producerId: 7, producerEpoch: 0 };

function batchOf(word: string): Uint8Array {
  if (["commit", "abort", "close"].includes(word)) {
    const coordinatorEpoch = word === "close" ? FORGET_PRODUCERS_EPOCH : 0;
    return endMarker({ ...PRODUCER, coordinatorEpoch, isCommit: word === "commit" }, 0);
  }
  if (["-", "_"].includes(word)) {
    return emptyBatch({ baseOffset: 0 as Offset, lastOffset: 0 as Offset, leaderEpoch: 0 as LeaderEpoch });
  }
  const records = word
    .replace(/^[!+]/, "")
    .split(",")
    .map((text) => ({ key: text[0], value: text.slice(1) || null, timestamp: text.endsWith("?") ? -1 : 0 }));
  const bytes = buildBatch(records, { producer: { id: 7, epoch: 0, baseSequence: 0 } });
  if (/^[!+]/.test(word))
    return withBody(bytes, 0, { body: bytes.subarray(61), attributes: attributeBits.transactional });
  const keeps = ({ offset }: { offset: number }): boolean => records[offset]!.key !== "-";
  const filtered = filterBatch(bytes, 0, { keeps, expires: () => false, deleteHorizonMs: 0 });
  return filtered.kind === "rewritten" ? filtered.bytes : bytes;
}

/**
 * Each word is a batch. `a1,b` has the key a with the value 1, and a tombstone of b. `-` was compacted, and `_` is
 * below the log start. `+a1` is transactional, and `!a1` also aborted. Batches after `|` follow the listed end offset.
 * `a?` has no timestamp.
 */
function logOf(side: Side, text: string, { listedStart }: { listedStart?: number } = {}): Log {
  const [all, aborted]: [Uint8Array[], { producerId: number; firstOffset: number }[]] = [[], []];
  let [logStart, end, listedEnd] = [0, 0, Infinity];
  for (const word of text.split(" ").filter(Boolean)) {
    if (word === "|") listedEnd = end;
    if (word === "|") continue;
    const batch = batchOf(word);
    stampPosition(batch, 0, { baseOffset: end as Offset, leaderEpoch: (side === "source" ? 9 : 0) as LeaderEpoch });
    if (word.startsWith("!")) aborted.push({ producerId: 7, firstOffset: end });
    end = lastOffsetOf(batch, 0) + 1;
    if (word === "_") logStart = end;
    else if (word !== "-" || side === "target") all.push(batch);
  }
  return new Log(side, { from: listedStart ?? logStart, to: Math.min(end, listedEnd) }, async ({ offset }) => {
    if (offset < logStart) return { batches: [], aborted: [], logStart, end: logStart };
    const batches = all.filter((batch) => lastOffsetOf(batch, 0) >= offset).slice(0, 2);
    return { batches, aborted: aborted.filter(({ firstOffset }) => firstOffset >= offset), logStart, end };
  });
}

const logsOf = (source: string, target: string) => ({
  source: logOf("source", source),
  target: logOf("target", target),
});

async function reasonsOf(
  logs: PartitionPair["logs"],
  { config = {}, promotion = null as PartitionPair["promotion"], isFull = true } = {},
): Promise<string> {
  const all = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", ...config };
  const found = await partitionDifferences(
    { subject: { kind: "records", name: "orders" }, logs, configs: { source: all, target: all }, promotion },
    { isFull, nowMs: HOUR_MS, keyScans: new Semaphore(1), counts: { batches: 0 } },
  );
  return found.map(({ reason }) => reason).join(" ");
}

test.each([
  ["", "", ""],
  ["a1,b1 +c1 commit", "a1,b1 +c1 commit", ""],
  ["a1 | b1 c1", "a1 b1", ""],
  ["a1 b1", "a1 b2", "RecordsDiffer"],
  ["a1,b1", "a1 b1", "RecordsDiffer"],
  ["+a1 commit", "+a1 abort", "RecordsDiffer"],
  ["a1 a2", "- a2", "MissingRecords"],
  ["a1 -", "a1 a2", "ExtraRecords"],
  ["_ b1", "a1 b1", "LowerLogStart"],
  ["a1 b1", "_ b1", "MissingRecords"],
])("without compaction, source [%s] and target [%s] give [%s]", async (source, target, expected) => {
  expect(await reasonsOf(logsOf(source, target))).toBe(expected);
});

test.each([
  ["a1 - a2 b2", "- b1 a2 b2", "Compaction"],
  ["a1,b1 a2", "-,b1 a2", "Compaction"],
  ["- b1 | a2", "a1 b1", "Compaction"],
  ["- - b1", "a1 a b1", "Compaction"],
  ["a1 a b1", "- - b1", "Compaction"],
  ["a1 !a2 abort b1", "a1 - - b1", "Compaction"],
  ["a1 b1", "- b1", "MissingRecords"],
  ["a1,b1 b2", "-,b1 b2", "MissingRecords"],
  ["a1,b1 a2", "-,b9 a2", "RecordsDiffer"],
  ["a1 !a2 abort", "- !a2 abort", "MissingRecords"],
  ["a1 a b1", "a1 - b1", "MissingRecords"],
  ["+a1 commit b1", "+a1 - b1", "MissingRecords"],
  ["- - b1", "a1 - b1", "ExtraRecords"],
])("with compaction, source [%s] and target [%s] give [%s]", async (source, target, expected) => {
  for (const isFull of [true, false]) {
    expect(await reasonsOf(logsOf(source, target), { config: { "cleanup.policy": "compact" }, isFull })).toBe(expected);
  }
});

test.each([
  ["", "x1", 0, false, "Promoted"],
  ["a1", "x1", 0, false, "WrittenAfterPromotion"],
  ["a1", "a1 close x1", 2, false, "Promoted"],
  ["_", "_ close", 2, false, "Promoted"],
  ["!a1 abort", "!a1 abort close close", 4, false, "Promoted"],
  ["a1", "_ _ x1", 2, false, "LocalRetention Promoted"],
  ["a1 b1", "a1 close x1", 2, false, "WrittenAfterPromotion"],
  ["_ _", "a1 close", 2, false, "LowerLogStart WrittenAfterPromotion"],
  ["a1 b1", "a1 close", 2, true, "NotCopiedBeforePromotion"],
  ["+a1 commit", "!a1 abort close", 3, true, "NotCopiedBeforePromotion"],
  ["!a1 abort", "!a1 abort close", 3, true, "Promoted"],
  ["a1", "a1 b1 close", 3, true, "ExtraRecords"],
  ["a1 b1", "", 3, false, "MissingRecords"],
])("source [%s] and target [%s], closed at %s (forced: %s), give [%s]", async (...row) => {
  const [source, target, closedEnd, isForced, expected] = row;
  expect(await reasonsOf(logsOf(source, target), { promotion: { closedEnd, isForced, timeMs: 0 } })).toBe(expected);
});

test("retention explains only records that are old enough", async () => {
  const after = (ms: number) => reasonsOf(logsOf("a1 b1", "_ b1"), { config: { "retention.ms": `${ms}` } });
  expect([await after(HOUR_MS / 2), await after(2 * HOUR_MS)]).toEqual(["LocalRetention", "MissingRecords"]);
});

test("records that the source deletes during the comparison are not a difference", async () => {
  const source = logOf("source", "_ _ c1", { listedStart: 0 });
  expect(await reasonsOf({ source, target: logOf("target", "a1 b1 c1") })).toBe("");
});

test("samples include the first and the last batch, and a full comparison every batch", async () => {
  const words = Array.from({ length: 40 }, () => "a".repeat(20_000));
  const changedAt = (index: number, isFull: boolean) =>
    reasonsOf(logsOf(words.join(" "), words.with(index, "b1").join(" ")), { isFull });
  const found = await Promise.all([changedAt(0, false), changedAt(39, false), changedAt(3, false), changedAt(3, true)]);
  expect(found).toEqual(["RecordsDiffer", "RecordsDiffer", "", "RecordsDiffer"]);
});

test("any lost key is found if the keys do not fit into memory at once", async () => {
  const words = "a1 b1 c1 d1 e1 f1 g1 h1".split(" ");
  for (const offset of words.keys()) {
    const logs = logsOf(words.join(" "), words.with(offset, "-").join(" "));
    const options = { from: 0, to: 8, lastRemoved: { source: -1, target: offset }, keysMax: 2 };
    expect(await liveKeyMismatch(logs, options)).toEqual({ offset, lacking: "target" });
  }
});

const [BY_TIME, BY_SIZE] = [{ "retention.ms": "1000" }, { "retention.bytes": "60" }];

test.each([
  [BY_TIME, BY_TIME, "_ _", "documented LocalRetention"],
  [BY_SIZE, BY_SIZE, "_ a2", "documented LocalRetention"],
  [{}, BY_TIME, "a1 a2", ""],
  [{}, BY_TIME, "_ _", "different LocalRetention"],
  [{}, BY_SIZE, "_ a2", "different LocalRetention"],
  [BY_SIZE, { ...BY_SIZE, ...BY_TIME }, "_ a2", "different LocalRetention"],
  [{ "retention.bytes": "9000" }, { "retention.bytes": "9000" }, "_ a2", "different LocalRetention"],
  [{}, { "cleanup.policy": "compact" }, "- a2", "different Compaction"],
])("with %j in the source and %j in the target, [%s] gives [%s], also after a promotion", async (...row) => {
  const [source, target, copy, expected] = row;
  const policy = { "cleanup.policy": "delete" };
  const configs = { source: { ...policy, ...source }, target: { ...policy, ...target } };
  for (const promotion of [null, { closedEnd: 3, isForced: false, timeMs: 0 }]) {
    const logs = logsOf("a1 a2", promotion ? `${copy} close` : copy);
    const found = await partitionDifferences(
      { subject: { kind: "records", name: "orders" }, logs, configs, promotion },
      { isFull: false, nowMs: HOUR_MS, keyScans: new Semaphore(1), counts: { batches: 0 } },
    );
    const results = found.flatMap(({ verdict, reason }) => (reason === "Promoted" ? [] : `${verdict} ${reason}`));
    expect(results.join()).toBe(expected);
  }
});

test.each([
  ["a1", { "retention.bytes": "3000000" }, "documented"],
  ["a1", { "retention.bytes": "9000000" }, "different"],
  ["a1", { "retention.bytes": "3000000", "cleanup.policy": "compact,delete" }, "documented"],
  ["a1", { "retention.bytes": "9000000", "cleanup.policy": "compact,delete" }, "different"],
  ["a?", BY_TIME, "different"],
])("the deletion of %s from a log of 3 MB with %j is %s", async (deleted, limits, verdict) => {
  const config = { "cleanup.policy": "delete", ...limits };
  const configs = { source: config, target: config };
  const kept = ` ${"b".repeat(600_000)}`.repeat(5);
  for (const isFull of [false, true]) {
    const found = await partitionDifferences(
      {
        subject: { kind: "records", name: "orders" },
        logs: logsOf(deleted + kept, `_${kept}`),
        configs,
        promotion: null,
      },
      { isFull, nowMs: HOUR_MS, keyScans: new Semaphore(1), counts: { batches: 0 } },
    );
    expect(found).toMatchObject([{ verdict }]);
  }
});
