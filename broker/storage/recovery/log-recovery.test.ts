import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { logName } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import type { Checkpoint } from "./decide/stored-log.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { copyDirectory, putFile, restoreDirectory } from "../testing/file-damage.ts";
import { batchOf, FOLDER, LogFixture } from "../testing/log-fixture.ts";
import { applyRetention } from "../testing/retention.ts";

/** Every batch has one record of three bytes. */
const BATCH_BYTES = 71;
const FIVE_PER_SEGMENT = { segmentBytes: 5 * BATCH_BYTES, indexIntervalBytes: 100 };
const EPOCH_BYTE = 14;
const RECORD_BYTE = 68;
const EPOCHS = "leader-epoch-checkpoint";

const segment = (base: number): string => logName(offset(base));
const verified = (recoveryPoint: number, more: Partial<Checkpoint> = {}): Checkpoint => ({
  recoveryPoint: offset(recoveryPoint),
  logStart: offset(0),
  isVerified: true,
  ...more,
});

async function append(fixture: LogFixture, count: number, epoch = 1): Promise<void> {
  for (let index = 0; index < count; index++) {
    const at = fixture.log.logEnd;
    fixture.append([String(at).padStart(3, "0")], { epoch, producer: { id: 1, epoch: 0, baseSequence: at } });
  }
  await fixture.written();
}

async function logOf(count: number, config: Partial<LogConfig> = {}): Promise<LogFixture> {
  const fixture = new LogFixture(config);
  await fixture.open();
  await append(fixture, count);
  return fixture;
}

const flip = ({ disk }: LogFixture, batch: number, byte: number): void =>
  disk.corrupt(`${FOLDER}/${segment(0)}`, batch * BATCH_BYTES + byte);

async function afterKill(fixture: LogFixture, checkpoint = verified(0)): Promise<void> {
  fixture.disk.crash({ losesPageCache: false });
  await fixture.open({ checkpoint, hasPageCache: true });
}

const stateOf = ({ log, recovery }: LogFixture) => ({
  end: log.logEnd,
  damaged: log.damage.ranges.map(({ from, to }) => [from, to]),
  isIncomplete: recovery.isDamaged,
});

describe("after a clean stop", () => {
  async function reopened(damage: (fixture: LogFixture) => Promise<void>, checkpoint = verified(15)) {
    const fixture = await logOf(15, FIVE_PER_SEGMENT);
    await fixture.log.close();
    await damage(fixture);
    await fixture.open({ checkpoint, isCleanStart: true });
    return fixture;
  }

  test.each([0, 5, 10])("the missing segment at %d is a damaged range", async (base) => {
    const fixture = await reopened(({ disk }) => putFile(disk, segment(base), null));
    expect(stateOf(fixture)).toEqual({ end: 15, damaged: [[base, base + 5]], isIncomplete: false });
    expect(fixture.log.logStart).toBe(0);
  });

  test.each([0, 5, 10])("the end of the short segment at %d is a damaged range", async (base) => {
    const fixture = await reopened(({ disk }) =>
      putFile(disk, segment(base), disk.contentOf(`${FOLDER}/${segment(base)}`)!.slice(0, 2 * BATCH_BYTES + 9)),
    );
    expect(stateOf(fixture)).toEqual({ end: 15, damaged: [[base + 2, base + 5]], isIncomplete: false });
    await append(fixture, 1);
    await afterKill(fixture, verified(15));
    expect(stateOf(fixture)).toEqual({ end: 16, damaged: [[base + 2, base + 5]], isIncomplete: false });
  });

  test("an unverified recovery point above the end makes the replica possibly incomplete", async () => {
    const fixture = await reopened(async () => undefined, verified(35, { isVerified: false }));
    expect(stateOf(fixture)).toEqual({ end: 15, damaged: [], isIncomplete: true });
  });

  test("an older copy of the directory is possibly incomplete", async () => {
    const fixture = await logOf(5);
    await fixture.log.flush();
    const older = await copyDirectory(fixture.disk);
    await append(fixture, 5, 2);
    await fixture.log.close();
    await restoreDirectory(fixture.disk, older);
    await fixture.open({ checkpoint: verified(10), isCleanStart: true });
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [], isIncomplete: true });
  });
});

describe("damage in the unflushed tail", () => {
  test("is a damaged range if the page cache survived, and stays one after a power loss", async () => {
    const fixture = await logOf(5);
    flip(fixture, 2, RECORD_BYTE);
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[2, 3]], isIncomplete: false });
    await fixture.log.flush();
    fixture.disk.crash({ losesPageCache: true });
    await fixture.open({ checkpoint: verified(0) });
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[2, 3]], isIncomplete: false });
  });

  test.each([
    ["is dropped if its base offset is damaged", [6], 0, { end: 2, damaged: [], isIncomplete: true }],
    ["is kept if the high watermark confirms it", [], 5, { end: 5, damaged: [[2, 4]], isIncomplete: false }],
  ])("a last batch after two damaged batches %s", async (_, bytes, highWatermark, expected) => {
    const fixture = await logOf(5);
    flip(fixture, 2, RECORD_BYTE);
    flip(fixture, 3, RECORD_BYTE);
    for (const byte of bytes) flip(fixture, 4, byte);
    await afterKill(fixture, verified(0, { highWatermark: offset(highWatermark) }));
    expect(stateOf(fixture)).toEqual(expected);
  });

  test("a header that is overwritten from its length on is no torn write", async () => {
    const fixture = await logOf(5);
    for (let byte = 9; byte <= 21; byte++) flip(fixture, 1, byte);
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[1, 2]], isIncomplete: false });
  });

  test("a damaged length is no torn write although the next batch is damaged too", async () => {
    const fixture = await logOf(5);
    flip(fixture, 1, 9);
    flip(fixture, 2, RECORD_BYTE);
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[1, 3]], isIncomplete: false });
  });

  test("adjacent damaged batches cost no later batch of their page, even if the last batch is damaged", async () => {
    const fixture = await logOf(10);
    for (const batch of [0, 1, 9]) flip(fixture, batch, RECORD_BYTE);
    await afterKill(fixture);
    expect(stateOf(fixture)).toMatchObject({ end: 9, damaged: [[0, 2]] });
  });

  test("a last batch is kept if the header of its damaged predecessor confirms it", async () => {
    const fixture = await logOf(5);
    flip(fixture, 3, RECORD_BYTE);
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[3, 4]], isIncomplete: false });
  });

  test("keeps the later records after a power loss if no lost write explains it", async () => {
    const fixture = await logOf(5);
    flip(fixture, 2, RECORD_BYTE);
    fixture.disk.crash({ losesPageCache: false });
    await fixture.open({ checkpoint: verified(0) });
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[2, 3]], isIncomplete: false });
  });

  test("ends the log after a power loss if it is zeros, and the rest is kept aside", async () => {
    const fixture = await logOf(5);
    const content = fixture.disk.contentOf(`${FOLDER}/${segment(0)}`)!.slice();
    await putFile(fixture.disk, segment(0), content.fill(0, 2 * BATCH_BYTES, 3 * BATCH_BYTES));
    fixture.disk.crash({ losesPageCache: false });
    await fixture.open({ checkpoint: verified(0) });
    expect(stateOf(fixture)).toEqual({ end: 2, damaged: [], isIncomplete: true });
    const aside = fixture.disk.contentOf(`quarantine/${FOLDER}/${segment(0)}.${2 * BATCH_BYTES}.damaged`);
    expect(aside).toHaveLength(3 * BATCH_BYTES);
  });

  test.each([
    [5, { end: 3, isIncomplete: false }],
    [Number.POSITIVE_INFINITY, { end: 0, isIncomplete: true }],
  ])("ends the log only if read errors persist (%d errors)", async (errors, expected) => {
    const fixture = new DamageableLog();
    await fixture.open();
    await append(fixture, 3);
    fixture.unreadable = { path: fixture.pathOf(0), position: 0 };
    fixture.readErrorsLeft = errors;
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ ...expected, damaged: [] });
  });

  test("is a damaged range below the synced end after a power loss", async () => {
    const fixture = await logOf(5, { flushMessages: 1 });
    while (fixture.log.syncedEnd < 5) await fixture.clock.advance(0);
    flip(fixture, 2, RECORD_BYTE);
    fixture.disk.crash({ losesPageCache: true });
    await fixture.open({ checkpoint: verified(0, { syncedEnd: offset(5) }) });
    expect(stateOf(fixture)).toEqual({ end: 5, damaged: [[2, 3]], isIncomplete: false });
  });

  test("a batch in the value of a torn record is not taken for the next batch", async () => {
    const fixture = await logOf(1);
    const inner = batchOf(["forged"]);
    stampPosition(inner, 0, { baseOffset: offset(2), leaderEpoch: 1 as LeaderEpoch });
    const outer = buildBatch([{ value: Buffer.concat([inner, Buffer.alloc(20)]), timestamp: 0 }]);
    fixture.log.appendAsLeader(outer, { leaderEpoch: 1 as LeaderEpoch, nowMs: 0 });
    await fixture.written();
    await putFile(fixture.disk, segment(0), fixture.disk.contentOf(`${FOLDER}/${segment(0)}`)!.slice(0, -10));
    await afterKill(fixture);
    expect(stateOf(fixture)).toEqual({ end: 1, damaged: [], isIncomplete: true });
  });
});

describe("leader epochs", () => {
  test("a single batch of a new epoch survives a kill", async () => {
    const fixture = await logOf(2);
    await append(fixture, 1, 257);
    await afterKill(fixture);
    expect([stateOf(fixture), fixture.log.lastEpoch]).toEqual([{ end: 3, damaged: [], isIncomplete: false }, 257]);
  });

  test.each([
    [1, { end: 3, damaged: [[1, 2]], isIncomplete: false }],
    [2, { end: 2, damaged: [], isIncomplete: true }],
  ])("a flipped epoch in batch %d of 3 is not adopted", async (batch, state) => {
    const fixture = await logOf(3);
    flip(fixture, batch, EPOCH_BYTE);
    await afterKill(fixture);
    expect([stateOf(fixture), fixture.log.lastEpoch]).toEqual([state, 1]);
  });

  test.each(["an older version has rewritten the checkpoint", "the copy is lost and the checkpoint is damaged"])(
    "are right when %s",
    async (what) => {
      const fixture = await logOf(3);
      const stale = fixture.disk.contentOf(`${FOLDER}/${EPOCHS}.checked`)!.slice();
      await append(fixture, 3, 4);
      await fixture.log.close();
      await putFile(fixture.disk, `${EPOCHS}.checked`, what.includes("lost") ? null : stale);
      if (what.includes("lost")) await putFile(fixture.disk, EPOCHS, Buffer.from("0\n2\n1 0\n4 2\n"));
      await fixture.open({ checkpoint: verified(6, { isVerified: false }), isCleanStart: true });
      expect(stateOf(fixture)).toEqual({ end: 6, damaged: [], isIncomplete: false });
      expect(fixture.log.epochStart(4 as LeaderEpoch)).toBe(3);
    },
  );
});

describe("a gap in producer state", () => {
  test("holds back transactions and idempotent appends until the range is readable again", async () => {
    const fixture = await logOf(1);
    const producer = (baseSequence: number) => ({ id: 2, epoch: 0, baseSequence });
    fixture.append(["txn"], { epoch: 1, producer: producer(0), isTransactional: true });
    await append(fixture, 2);
    await fixture.written();
    flip(fixture, 2, RECORD_BYTE);
    await afterKill(fixture);
    const { log, disk } = fixture;
    fixture.end({ producerId: 2, isCommit: false });
    await log.flush();
    expect([log.stateGapAt, log.lastStableOffset(log.logEnd)]).toEqual([2, 1]);
    expect((await disk.list(FOLDER)).filter((name) => name.endsWith(".snapshot"))).toEqual([]);
    const next = batchOf(["new"], { producer: producer(1) });
    expect(log.producers.check(next, 0)).toEqual({ kind: "refused", errorCode: kafkaErrors.KAFKA_STORAGE_ERROR });
    expect(log.producers.check(batchOf(["new"]), 0)).toEqual({ kind: "append" });

    flip(fixture, 2, RECORD_BYTE);
    let isRebuilt = false;
    const rebuilt = log.rebuildState(offset(2)).finally(() => (isRebuilt = true));
    const firsts = [1];
    // One transaction at every step of the rebuild, which must not wait for a quiet moment.
    for (let turn = 0; !isRebuilt; turn++) {
      firsts.push(fixture.append(["txn"], { epoch: 1, producer: producer(firsts.length), isTransactional: true }));
      fixture.end({ producerId: 2, isCommit: false });
      await (turn % 20 === 19 ? fixture.clock.advance(0) : Promise.resolve());
    }
    await rebuilt;
    await fixture.written();
    expect([log.stateGapAt, log.lastStableOffset(log.logEnd)]).toEqual([null, log.logEnd]);
    expect((await log.abortedBetween(offset(0), log.logEnd)).map(({ firstOffset }) => firstOffset)).toEqual(firsts);
  });
});

test("a damaged superseded-checkpoint is restored from its copy", async () => {
  const fixture = new LogFixture({ segmentBytes: 200, isCompacted: true });
  await fixture.open();
  for (let index = 0; index < 8; index++) fixture.appendKeyed([["key", "value"]]);
  await fixture.written();
  await fixture.compact();
  const { supersededEnd } = fixture.log.compaction;
  await putFile(fixture.disk, "superseded-checkpoint", Buffer.from(`0\n9${supersededEnd}\n`));
  await afterKill(fixture, verified(8));
  expect([fixture.log.compaction.supersededEnd, fixture.recovery.isDamaged]).toEqual([supersededEnd, false]);
});

test("a damaged .swap file does not replace intact segments", async () => {
  const fixture = await logOf(15, FIVE_PER_SEGMENT);
  const swap = fixture.disk
    .contentOf(`${FOLDER}/${segment(0)}`)!
    .slice()
    .fill(0, 100, 110);
  await putFile(fixture.disk, `${segment(0)}.swap`, swap);
  await afterKill(fixture);
  expect(await fixture.values()).toHaveLength(15);
});

test("records that were deleted after a truncation stay deleted", async () => {
  const fixture = await logOf(10);
  await fixture.log.flush();
  await fixture.log.truncateTo(offset(2));
  await append(fixture, 4, 2);
  await afterKill(fixture, verified(2, { logStart: offset(4) }));
  expect(fixture.log.logStart).toBe(4);
});

test("after a failed write the unflushed tail is written again and synced", async () => {
  const fixture = await logOf(3);
  fixture.disk.crash({ losesPageCache: false });
  const steps: string[] = [];
  fixture.disk.onStep = (step) => void steps.push(step);
  await fixture.open({ checkpoint: verified(0), hasFailed: true });
  const path = `${FOLDER}/${segment(0)}`;
  expect(steps.filter((step) => step.includes(path))).toEqual([`write ${path} 0`, `sync ${path}`]);
  expect(stateOf(fixture)).toEqual({ end: 3, damaged: [], isIncomplete: false });
});

test("a segment whose end stays damaged is synced, because no later fsync covers it", async () => {
  const fixture = await logOf(3);
  await fixture.log.flush();
  await append(fixture, 1);
  for (const batch of [2, 3]) flip(fixture, batch, RECORD_BYTE);
  await afterKill(fixture, verified(3));
  expect(stateOf(fixture)).toEqual({ end: 3, damaged: [[2, 3]], isIncomplete: true });
  const recovered = fixture.disk.contentOf(`${FOLDER}/${segment(0)}`)!.slice();
  fixture.disk.crash({ losesPageCache: true });
  expect(fixture.disk.contentOf(`${FOLDER}/${segment(0)}`)).toEqual(recovered);
});

test("a kill after retention has emptied the log keeps the last leader epoch and the producer state", async () => {
  const fixture = await logOf(2, { retentionMs: 1 });
  await fixture.log.flush();
  await append(fixture, 2, 3);
  let checkpoint = verified(0);
  await applyRetention(fixture.log, {
    highWatermark: offset(4),
    nowMs: fixture.clock.now() + 3_600_000,
    storeStart: () => (checkpoint = verified(0, fixture.checkpoint)),
  });
  await afterKill(fixture, checkpoint);
  const { logStart, logEnd, lastEpoch, producers } = fixture.log;
  expect([logStart, logEnd, lastEpoch, producers.size]).toEqual([4, 4, 3, 1]);
});

describe("an interrupted write of the copy of the epochs is not reported as damage", () => {
  test("if the file is empty", async () => {
    const fixture = await logOf(1);
    await putFile(fixture.disk, `${EPOCHS}.checked`, new Uint8Array());
    expect(await fixture.log.stateFiles.damagedOn(fixture.disk)).toEqual([]);
  });

  test("if the log has no records", async () => {
    const fixture = await logOf(0);
    await putFile(fixture.disk, `${EPOCHS}.checked`, new Uint8Array(30));
    await afterKill(fixture);
    expect(await fixture.log.stateFiles.damagedOn(fixture.disk)).toEqual([]);
  });
});

test("producers forget a batch that becomes unreadable between two scans", async () => {
  const fixture = await logOf(5);
  await fixture.log.flush();
  await append(fixture, 1);
  flip(fixture, 5, EPOCH_BYTE);
  fixture.disk.onStep = (step) => {
    if (step === `truncate ${FOLDER}/${segment(0)} ${5 * BATCH_BYTES}`) flip(fixture, 4, RECORD_BYTE);
  };
  await afterKill(fixture, verified(5));
  expect(stateOf(fixture)).toEqual({ end: 4, damaged: [], isIncomplete: true });
  expect([...fixture.log.producers.describe()]).toMatchObject([{ lastSequence: 3 }]);
});

test.each([0, 4])("damage during the second scan leaves no gap at the log end (recovery point %d)", async (point) => {
  for (let goodReads = 0, reads = 1; goodReads < reads; goodReads++) {
    const fixture = await logOf(4);
    if (point > 0) await fixture.log.flush();
    await append(fixture, 2);
    flip(fixture, 5, EPOCH_BYTE);
    const { disk } = fixture;
    const turnOf = disk.turnOf.bind(disk);
    reads = 0;
    // The second scan finds a gap, and may lose the batch after the gap when it has already decided to continue there.
    disk.onStep = (step) => {
      if (step !== `truncate ${FOLDER}/${segment(0)} ${5 * BATCH_BYTES}`) return;
      flip(fixture, 3, RECORD_BYTE);
      disk.turnOf = (generation) => {
        if (reads++ === goodReads) flip(fixture, 4, RECORD_BYTE);
        return turnOf(generation);
      };
    };
    await afterKill(fixture, verified(point));
    expect(fixture.log.sizeBytes).toBe(fixture.log.logEnd * BATCH_BYTES);
  }
});
