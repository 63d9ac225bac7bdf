import { describe, expect, test } from "@jest/globals";
import { leaderEpoch, offset, type TimestampMs } from "#base/ids.ts";
import { REMOTE_RESTART_NAME, REMOTE_STATE_NAME, snapshotName } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import type { PartitionLog } from "../partition-log.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { putFile } from "../testing/file-damage.ts";
import { FOLDER } from "../testing/log-fixture.ts";
import { remoteState, TIERING, uploadedOf } from "../testing/remote-states.ts";
import { applyRetention } from "../testing/retention.ts";
import { decodeRemoteState, encodeRemoteState } from "./remote-state-codec.ts";

const startsOf = ({ logStart, localStart, copyStart }: PartitionLog) => ({ logStart, localStart, copyStart });
const basesOf = ({ segments }: PartitionLog): number[] => segments.map(({ baseOffset }) => baseOffset);

/** 50 records in segments of ten, with a new leader epoch every 15. Only offset 0 is of producer 7. */
async function filled(config: Partial<LogConfig> = {}): Promise<DamageableLog> {
  const fixture = new DamageableLog({ segmentBytes: 750, tiering: TIERING, ...config });
  await fixture.open();
  for (let at = 0; at < 50; at++) {
    const producer = at === 0 ? { producer: { id: 7, epoch: 0, baseSequence: 0 } } : {};
    fixture.append([String(at)], { timestamp: 1000 + at, epoch: Math.floor(at / 15), ...producer });
  }
  await fixture.settle();
  return fixture;
}

/** The store has the offsets below 40, and the local log starts at 30. */
async function dropped(config: Partial<LogConfig> = {}): Promise<DamageableLog> {
  const fixture = await filled(config);
  await fixture.log.setRemote(uploadedOf(fixture.log, 40));
  await fixture.log.dropLocalBelow(offset(30));
  return fixture;
}

describe("dropping local records", () => {
  test("moves the local log start, and keeps the log start and the leader epochs", async () => {
    const { log, disk } = await dropped();
    expect(startsOf(log)).toEqual({ logStart: 0, localStart: 30, copyStart: 30 });
    expect([log.epochAt(offset(0)), log.endOffsetFor(leaderEpoch(0)).endOffset]).toEqual([0, 15]);
    expect((await disk.list(FOLDER)).filter((name) => name.includes(".log"))).toHaveLength(2);
  });

  test("keeps the segment in which the local log starts, and searches by time from that start", async () => {
    const { log } = await dropped();
    await log.dropLocalBelow(offset(35));
    expect(startsOf(log)).toEqual({ logStart: 0, localStart: 35, copyStart: 30 });
    expect((await log.offsetForTimestamp(0 as TimestampMs))?.offset).toBe(35);
  });

  test("drops nothing that the store lacks", async () => {
    const { log } = await filled();
    await log.dropLocalBelow(offset(50));
    await log.setRemote(uploadedOf(log, 40, { startOffset: offset(10) }));
    await log.dropLocalBelow(offset(50));
    expect(log.localStart).toBe(0);
    await log.setRemote(uploadedOf(log, 20));
    await log.dropLocalBelow(offset(50));
    expect(log.localStart).toBe(20);
  });

  test("can empty the local log, which keeps its last epoch and its producers", async () => {
    const fixture = await filled();
    await fixture.log.setRemote(uploadedOf(fixture.log, 50));
    await fixture.log.dropLocalBelow(offset(50));
    const log = await fixture.restart("crash");
    expect([basesOf(log), log.logStart, log.lastEpoch, log.producers.has(7)]).toEqual([[50], 0, 3, true]);
  });

  test("first rebuilds a missing producer snapshot, from which a truncation replays", async () => {
    const fixture = await filled();
    await putFile(fixture.disk, snapshotName(offset(30)), null);
    const { log } = fixture;
    await log.setRemote(uploadedOf(log, 30));
    await log.dropLocalBelow(offset(30));
    await log.truncateTo(offset(33));
    expect(log.producers.has(7)).toBe(true);
  });

  test("leaves no seam inside the records that the log cleaner has compacted", async () => {
    const { log } = await filled();
    await log.compaction.announce(offset(35));
    await log.setRemote(uploadedOf(log, 30));
    expect(log.localStart).toBe(0);
    await log.dropLocalBelow(offset(10));
    expect(log.localStart).toBe(30);
    await log.setRemote(uploadedOf(log, 50));
    expect(log.localStart).toBe(35);
  });

  test("frees space on a full disk, and the log does not fail", async () => {
    const fixture = await filled();
    const { log, disk } = fixture;
    disk.capacityBytes = 0;
    expect(await log.setRemote(uploadedOf(log, 50))).toBe(true);
    await log.dropLocalBelow(offset(50));
    expect([basesOf(log), log.hasFailed]).toEqual([[40], false]);
    disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    await log.dropLocalBelow(log.localStart);
    expect(startsOf(await fixture.restart("crash"))).toEqual({ logStart: 0, localStart: 50, copyStart: 50 });
  });

  test("fails the log after any other disk error, and removes nothing", async () => {
    const { log, disk } = await dropped();
    disk.failNextSync = true;
    await log.dropLocalBelow(offset(40));
    expect([basesOf(log), log.hasFailed]).toEqual([[30, 40], true]);
  });
});

describe("a restart of the broker", () => {
  test.each(["clean", "summary", "crash"] as const)(
    "(%s) does not move the log start to the local one",
    async (how) => {
      const fixture = await dropped();
      await fixture.log.dropLocalBelow(offset(35));
      const { remote } = fixture.log;
      const log = await fixture.restart(how);
      expect(startsOf(log)).toEqual({ logStart: 0, localStart: 35, copyStart: 30 });
      expect([log.remote, log.damage.ranges, log.epochAt(offset(0))]).toEqual([remote, [], 0]);
    },
  );

  test("after a clean shutdown needs no recovery", async () => {
    const { log } = await dropped();
    await log.close();
    expect(await log.summary()).toMatchObject({ isTiered: true });
  });

  test.each([
    ["is lost", null],
    ["was written by a version that took the first segment for the log start", { logStart: offset(30) }],
    ["has a log start that was inferred", { logStart: offset(30), isVerified: true, isStartConfirmed: false }],
  ])("keeps the log start if the checkpoint %s", async (_, claimed) => {
    const fixture = await dropped();
    fixture.disk.crash({ losesPageCache: true });
    const log = await fixture.open({ checkpoint: claimed && { recoveryPoint: offset(50), ...claimed } });
    expect([log.logStart, log.logEnd, log.damage.ranges, log.producers.has(7)]).toEqual([0, 50, [], true]);
  });

  test.each([
    ["missing", null],
    ["damaged", Uint8Array.of(1, 2, 3)],
  ])("finds a damaged range if `remote-state` is %s, until the state arrives again", async (_, content) => {
    const fixture = await dropped();
    const remote = fixture.log.remote!;
    await putFile(fixture.disk, REMOTE_STATE_NAME, content);
    fixture.disk.crash({ losesPageCache: true });
    const log = await fixture.open({ checkpoint: { recoveryPoint: offset(50), logStart: offset(0) } });
    expect([log.logStart, log.remote, log.damage.ranges]).toEqual([0, null, [{ from: 0, to: 30 }]]);
    await log.setRemote(remote);
    expect([startsOf(log), log.damage.ranges]).toEqual([{ logStart: 0, localStart: 30, copyStart: 30 }, []]);
  });

  test("finds a damaged range if the first local segment is missing", async () => {
    const fixture = await dropped();
    const log = await fixture.restart("clean", () => fixture.disk.remove(fixture.pathOf(30)));
    expect([log.logStart, log.damage.ranges]).toEqual([0, [{ from: 30, to: 40 }]]);
  });

  test("reports the log as incomplete if it lacks records that the store has", async () => {
    const fixture = await filled();
    const checkpoint = { ...fixture.checkpoint, isVerified: true };
    fixture.append(["50"], { epoch: 3 });
    await fixture.written();
    await fixture.log.setRemote(uploadedOf(fixture.log, 51));
    fixture.disk.crash({ losesPageCache: true });
    const log = await fixture.open({ checkpoint });
    expect([log.logEnd, log.remote?.endOffset, fixture.recovery.isDamaged]).toEqual([50, 50, true]);
  });

  test("creates the missing file of an empty local log again", async () => {
    const fixture = await filled();
    await fixture.log.setRemote(uploadedOf(fixture.log, 50));
    await fixture.log.dropLocalBelow(offset(50));
    const log = await fixture.restart("crash", () => fixture.disk.remove(fixture.pathOf(50)));
    expect([log.logStart, log.logEnd, fixture.disk.contentOf(fixture.pathOf(50))?.length]).toEqual([0, 50, 0]);
  });

  test("takes the epochs of dropped records from the remote state if their files are lost", async () => {
    const fixture = await dropped();
    const log = await fixture.restart("clean", async () => {
      for (const suffix of ["", ".checked"]) await putFile(fixture.disk, `leader-epoch-checkpoint${suffix}`, null);
    });
    expect([0, 14, 15, 30, 45].map((at) => log.epochAt(offset(at)))).toEqual([0, 0, 1, 2, 3]);
  });

  test("reports the log as incomplete if the marker of an interrupted restart is damaged", async () => {
    const fixture = await dropped();
    const log = await fixture.restart("crash", () => putFile(fixture.disk, REMOTE_RESTART_NAME, Uint8Array.of(1)));
    expect([fixture.recovery.isDamaged, log.logStart]).toEqual([true, 0]);
  });
});

describe("a remote state", () => {
  test.each([
    ["ends below the local log start", (log: PartitionLog) => uploadedOf(log, 20)],
    ["starts above the log start", (log: PartitionLog) => uploadedOf(log, 40, { startOffset: offset(10) })],
    ["ends above the log end", (log: PartitionLog) => uploadedOf(log, 51)],
    ["ends in another leader epoch", () => remoteState(45)],
  ])("is rejected if it %s", async (_, stateOf) => {
    const { log } = await dropped();
    const before = log.remote;
    expect([await log.setRemote(stateOf(log)), log.remote]).toEqual([false, before]);
  });

  test("with a higher start keeps the log from starting below it, although the checkpoint is older", async () => {
    const fixture = await dropped();
    const checkpoint = { ...fixture.checkpoint, isVerified: true };
    fixture.log.advanceLogStart(offset(12));
    await fixture.log.setRemote(uploadedOf(fixture.log, 40, { startOffset: offset(10) }));
    fixture.disk.crash({ losesPageCache: true });
    expect((await fixture.open({ checkpoint })).logStart).toBe(10);
  });

  test("moves the local log start to what the store has compacted", async () => {
    const { log } = await filled();
    await log.setRemote(uploadedOf(log, 40, { cleanedEnd: offset(25) }));
    expect(startsOf(log)).toEqual({ logStart: 0, localStart: 25, copyStart: 20 });
  });

  test("is rewritten by the scrub if its file is damaged", async () => {
    const fixture = await dropped();
    fixture.disk.corrupt(`${FOLDER}/${REMOTE_STATE_NAME}`, 40);
    await fixture.log.stateFiles.repair();
    expect((await fixture.restart("crash")).damage.ranges).toEqual([]);
  });

  test("is forgotten once the log starts at the local log start", async () => {
    const fixture = await dropped();
    await fixture.log.clearRemote();
    expect(fixture.log.remote).not.toBeNull();
    fixture.log.advanceLogStart(offset(30));
    await fixture.log.clearRemote();
    const log = await fixture.restart("crash");
    expect([log.remote, log.logStart, log.damage.ranges]).toEqual([null, 30, []]);
  });

  test("limits how far a wrong log start can be corrected", async () => {
    const { log } = await dropped();
    log.advanceLogStart(offset(20));
    await log.setRemote(uploadedOf(log, 40, { startOffset: offset(10) }));
    log.correctLogStart(offset(5));
    expect(log.logStart).toBe(10);
  });

  test("is decoded only if it is intact and valid", () => {
    const bytes = encodeRemoteState(remoteState(40));
    expect(decodeRemoteState(bytes)).toEqual(remoteState(40));
    expect(decodeRemoteState(bytes.with(30, bytes[30]! ^ 1))).toBeNull();
    expect(decodeRemoteState(encodeRemoteState(remoteState(40, { startOffset: offset(41) })))).toBeNull();
  });
});

describe("truncation", () => {
  test.each([35, 30, 20])("to offset %d keeps the log start, and shortens the remote state", async (end) => {
    const fixture = await dropped();
    await fixture.log.truncateTo(offset(end));
    fixture.append(["other"], { epoch: 9 });
    await fixture.settle();
    const log = await fixture.restart("crash");
    expect([log.logStart, log.logEnd, log.remote?.endOffset]).toEqual([0, end + 1, end]);
  });

  test("by a reset forgets the store", async () => {
    const fixture = await dropped();
    await fixture.log.resetTo(offset(70));
    const log = await fixture.restart("crash");
    expect([startsOf(log), log.remote]).toEqual([{ logStart: 70, localStart: 70, copyStart: 70 }, null]);
  });
});

describe("a restart point", () => {
  test("of the local log lets another replica continue without the store", async () => {
    const point = await (await dropped()).log.localRestartPoint();
    const follower = new DamageableLog({ tiering: TIERING });
    await (await follower.open()).restartAt(point!);
    follower.disk.crash({ losesPageCache: true });
    const log = await follower.open({ isNewerThanCheckpoint: true, isOfThisVersion: true });
    expect(startsOf(log)).toEqual({ logStart: 0, localStart: 30, copyStart: 30 });
    expect([log.logEnd, log.remote?.endOffset, log.lastEpoch, log.producers.has(7)]).toEqual([30, 30, 1, true]);
  });

  test.each([
    ["above the store's end", { offset: offset(70) }],
    ["with a damaged producer snapshot", { producerSnapshot: Uint8Array.of(1) }],
  ])("%s is rejected, and the log stays as it is", async (_, wrong) => {
    const { log } = await dropped();
    const producerSnapshot = encodeSnapshot(new ProducerStates());
    const point = { offset: offset(60), logStart: offset(0), remote: remoteState(60), producerSnapshot, ...wrong };
    await expect(log.restartAt(point)).rejects.toMatchObject({ code: "BAD_INPUT" });
    expect(log.logEnd).toBe(50);
  });
});

describe("local retention", () => {
  const at = (nowMs: number, isShortOfSpace = false) => ({ nowMs, highWatermark: offset(50), isShortOfSpace });

  test.each([
    ["time", { localRetentionMs: 100 }, 20],
    ["size", { localRetentionBytes: 2000 }, 20],
    ["size, but not above the store's end", { localRetentionBytes: 100 }, 30],
    ["nothing without limits", {}, 0],
  ])("goes by %s", async (_, limits, end) => {
    const { log } = await filled({ tiering: { ...TIERING, ...limits } });
    await log.setRemote(uploadedOf(log, 35));
    expect(await log.localRetentionEnd(at(1125))).toBe(end);
  });

  test("goes by the time of the last write if timestamps lie in the future", async () => {
    const { log, disk } = await filled({ tiering: { ...TIERING, localRetentionMs: 100 } });
    await log.setRemote(uploadedOf(log, 40));
    disk.modifiedMs = 200;
    expect([await log.localRetentionEnd(at(300)), await log.localRetentionEnd(at(301))]).toEqual([0, 40]);
  });

  test("closes the expired active segment of a quiet partition, so that it is uploaded and dropped", async () => {
    const { log } = await filled({ tiering: { ...TIERING, localRetentionMs: 100 } });
    await log.setRemote(uploadedOf(log, 40));
    expect(await log.localRetentionEnd(at(5000))).toBe(40);
    expect(basesOf(log).at(-1)).toBe(50);
    await log.setRemote(uploadedOf(log, 50));
    await log.dropLocalBelow(await log.localRetentionEnd(at(5000)));
    expect(log.sizeBytes).toBe(0);
  });

  test("ignores its limits on a broker that is short of space, and rolls once for each upload", async () => {
    const fixture = await filled();
    const { log } = fixture;
    await log.setRemote(uploadedOf(log, 45));
    expect(await log.localRetentionEnd(at(0, true))).toBe(40);
    fixture.append(["more"], { epoch: 3 });
    await log.localRetentionEnd(at(0, true));
    expect(basesOf(log).slice(-2)).toEqual([40, 50]);
  });
});

describe("total retention", () => {
  const options = { highWatermark: offset(50), nowMs: 2000 };

  test("by time keeps expired local segments while the store may have newer records", async () => {
    const { log } = await dropped({ retentionMs: 100 });
    await log.setRemote(uploadedOf(log, 40, { maxTimestampMs: 1950 }));
    await applyRetention(log, options);
    expect(log.logStart).toBe(0);
    await applyRetention(log, { ...options, nowMs: 2100 });
    expect(log.logStart).toBe(50);
  });

  test("frees the disk while nothing is uploaded", async () => {
    const fixture = await dropped({ retentionBytes: 0 });
    await applyRetention(fixture.log, options);
    const log = await fixture.restart("crash");
    expect([startsOf(log), log.damage.ranges]).toEqual([{ logStart: 50, localStart: 50, copyStart: 50 }, []]);
  });

  test("on a follower also frees an active segment that the leader has deleted", async () => {
    const { log } = await dropped();
    log.advanceLogStart(offset(50));
    await log.localRetentionEnd({ ...options, isShortOfSpace: false });
    await applyRetention(log, { ...options, isDeletedOnly: true });
    expect(log.sizeBytes).toBe(0);
  });

  test("on a follower removes only what the leader has deleted", async () => {
    const { log } = await dropped({ retentionMs: 0, retentionBytes: 0 });
    log.advanceLogStart(offset(42));
    await applyRetention(log, { ...options, isDeletedOnly: true });
    expect([log.logStart, basesOf(log)]).toEqual([42, [40]]);
  });
});
