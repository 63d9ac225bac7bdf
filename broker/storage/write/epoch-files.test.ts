import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { CHECKED_SUFFIX, EPOCHS_NAME, logName } from "../files/file-names.ts";
import { putFile } from "../testing/file-damage.ts";
import { FOLDER, LogFixture, seededRandom } from "../testing/log-fixture.ts";

const COPY = EPOCHS_NAME + CHECKED_SUFFIX;
const SEGMENT = logName(offset(0));
const POWER_LOSS = { hasPageCache: false, isOfThisVersion: true };
const KILL = { hasPageCache: true, isOfThisVersion: true };

/** Other logs keep the background save of the epochs waiting. */
const holdBackgroundSaves = ({ shared }: LogFixture) => void shared.epochSaves.pass(() => new Promise(() => undefined));

async function append(fixture: LogFixture, ...epochs: number[]): Promise<void> {
  for (const epoch of epochs) fixture.append(["abc"], { epoch });
  await fixture.written();
  await fixture.clock.advance(0);
}

async function logOf(flushMessages: number, epochs: number[]): Promise<LogFixture> {
  const fixture = new LogFixture({ flushMessages });
  await fixture.open();
  await append(fixture, ...epochs);
  return fixture;
}

const epochsOf = ({ log }: LogFixture) => Array.from({ length: log.logEnd }, (_, at) => log.epochAt(offset(at)));

test("the first acknowledgement of a leader epoch waits for two fsyncs", async () => {
  const fixture = await logOf(1, [0]);
  holdBackgroundSaves(fixture);
  const steps: string[] = [];
  fixture.disk.onStep = (step) => void steps.push(step);
  await append(fixture, 1);
  expect(fixture.log.ackableEnd).toBe(2);
  expect(steps.filter((step) => step.startsWith("sync"))).toEqual([
    `sync ${FOLDER}/${SEGMENT}`,
    `sync ${FOLDER}/${COPY}`,
  ]);
});

/** Each epoch has one batch, which only the files of leader epochs can confirm. */
async function acknowledgedBeforePowerLoss({ stepsToLive, seed }: { stepsToLive: number; seed: number }) {
  const fixture = new LogFixture({ flushMessages: 1 });
  let [steps, ackedEnd] = [0, 0];
  const open = async (options = {}) => {
    await fixture.open(options);
    holdBackgroundSaves(fixture);
    fixture.onAckable = () => (ackedEnd = fixture.log.ackableEnd);
  };
  await open();
  fixture.shared.hasStoredTopicId = () => seed % 2 === 0;
  fixture.disk.onStep = () => {
    if (++steps > stepsToLive) throw new Error("no power");
  };
  try {
    await append(fixture, 1);
    await append(fixture, 2);
    fixture.log.startEpoch(leaderEpoch(3));
    await fixture.log.flush();
    await append(fixture, 4);
    // The copy gets an epoch without a record, which recovery drops.
    fixture.append(["abc"], { epoch: 5 });
    fixture.log.startEpoch(leaderEpoch(100));
    await append(fixture);
    fixture.disk.crash({ losesPageCache: false });
    await open(KILL);
    await append(fixture, 101);
  } catch (error) {
    if (steps <= stepsToLive) throw error;
  }
  const isComplete = steps <= stepsToLive;
  fixture.disk.onStep = () => undefined;
  fixture.disk.crash({ losesPageCache: true, random: seededRandom(seed) });
  // A broker restores the topic id from its checkpoint.
  await fixture.open({ ...POWER_LOSS, isIdKnown: ackedEnd > 0 || seed % 2 === 0 });
  return { isComplete, ackedEnd, epochs: epochsOf(fixture) };
}

test("a power loss at any step keeps every acknowledged batch, although no background save has run", async () => {
  let last = { isComplete: false, ackedEnd: 0, epochs: [] as number[] };
  for (let stepsToLive = 0; !last.isComplete; stepsToLive++) {
    for (let seed = 0; seed < 12; seed++) {
      last = await acknowledgedBeforePowerLoss({ stepsToLive, seed: stepsToLive * 12 + seed });
      expect(last.epochs.slice(0, last.ackedEnd)).toEqual([1, 2, 4, 5, 101].slice(0, last.ackedEnd));
    }
  }
  expect(last.ackedEnd).toBe(5);
});

test("an unsynced log writes the first batch of a leader epoch without an fsync", async () => {
  const fixture = await logOf(Number.MAX_SAFE_INTEGER, [0]);
  holdBackgroundSaves(fixture);
  const steps: string[] = [];
  fixture.disk.onStep = (step) => void steps.push(step);
  for (const epoch of [1, 2]) await append(fixture, epoch);
  expect(fixture.log.ackableEnd).toBe(3);
  expect(steps.filter((step) => step.startsWith("sync"))).toEqual([]);
});

test("batches that replace those of a later epoch are no damage after a power loss", async () => {
  const fixture = await logOf(Number.MAX_SAFE_INTEGER, [0, 0, 7]);
  holdBackgroundSaves(fixture);
  await fixture.log.truncateTo(offset(2));
  await append(fixture, 5, 5);
  const records = fixture.disk.contentOf(`${FOLDER}/${SEGMENT}`)!.slice();
  fixture.disk.crash({ losesPageCache: true });
  await putFile(fixture.disk, SEGMENT, records);
  await fixture.open(POWER_LOSS);
  expect(epochsOf(fixture)).toEqual([0, 0, 5, 5]);
  expect(fixture.recovery.isDamaged).toBe(false);
});

const stateOf = (fixture: LogFixture) => ({ epochs: epochsOf(fixture), isDamaged: fixture.recovery.isDamaged });

/** Power fails when the copy has epoch 7, but the segment lacks its batch. */
async function withEmptyEpochInCopy() {
  const fixture = await logOf(1, [5, 5]);
  holdBackgroundSaves(fixture);
  fixture.disk.onStep = (step) => {
    if (step.startsWith(`write ${FOLDER}/${SEGMENT}`)) throw new Error("no power");
  };
  await append(fixture, 7).catch(() => undefined);
  fixture.disk.onStep = () => undefined;
  await (await fixture.disk.open(`${FOLDER}/${COPY}`))!.sync();
  fixture.disk.crash({ losesPageCache: true });
  await fixture.open(POWER_LOSS);
  expect(stateOf(fixture)).toEqual({ epochs: [5, 5], isDamaged: false });
  holdBackgroundSaves(fixture);
  return fixture;
}

test("an acknowledged batch survives although the copy had a later epoch without records", async () => {
  const fixture = await withEmptyEpochInCopy();
  await append(fixture, 5);
  expect(fixture.log.ackableEnd).toBe(3);
  fixture.disk.crash({ losesPageCache: true });
  await fixture.open(POWER_LOSS);
  expect(stateOf(fixture)).toEqual({ epochs: [5, 5, 5], isDamaged: false });
});

test("so does a batch that recovery makes ackable after a kill", async () => {
  const fixture = await withEmptyEpochInCopy();
  fixture.disk.onStep = (step) => {
    if (step.startsWith("sync")) throw new Error("killed");
  };
  await append(fixture, 5).catch(() => undefined);
  fixture.disk.onStep = () => undefined;
  fixture.disk.crash({ losesPageCache: false });
  await fixture.open(KILL);
  expect(fixture.log.ackableEnd).toBe(3);
  fixture.disk.crash({ losesPageCache: true });
  await fixture.open(POWER_LOSS);
  expect(stateOf(fixture)).toEqual({ epochs: [5, 5, 5], isDamaged: false });
});

async function afterCleanStop(flushMessages: number) {
  const fixture = await logOf(flushMessages, [5, 5]);
  fixture.log.startEpoch(leaderEpoch(7));
  await fixture.log.flush();
  await fixture.log.close();
  const summary = (await fixture.log.summary())!;
  expect(summary).toBeTruthy();
  const checkpoint = { ...fixture.checkpoint, isVerified: true };
  await fixture.open({ checkpoint, summary, isCleanStart: true, isOfThisVersion: true });
  holdBackgroundSaves(fixture);
  return { fixture, checkpoint };
}

test("acknowledged batches survive although a clean shutdown had stored a later epoch without records", async () => {
  const { fixture, checkpoint } = await afterCleanStop(1);
  await append(fixture, 5, 5, 5);
  expect(fixture.log.ackableEnd).toBe(5);
  fixture.disk.crash({ losesPageCache: true });
  await fixture.open({ ...POWER_LOSS, checkpoint });
  expect(stateOf(fixture)).toEqual({ epochs: [5, 5, 5, 5, 5], isDamaged: false });
});

test("unsynced batches are no damage although a clean shutdown had stored a later epoch without records", async () => {
  const { fixture, checkpoint } = await afterCleanStop(Number.MAX_SAFE_INTEGER);
  await append(fixture, 5, 5, 5);
  const records = fixture.disk.contentOf(`${FOLDER}/${SEGMENT}`)!.slice();
  fixture.disk.crash({ losesPageCache: true });
  await putFile(fixture.disk, SEGMENT, records);
  await fixture.open({ ...POWER_LOSS, checkpoint });
  expect(stateOf(fixture)).toEqual({ epochs: [5, 5, 5, 5, 5], isDamaged: false });
});

async function seedsThatLose(run: (seed: number) => Promise<LogFixture>, expected: number[]) {
  const lost: number[] = [];
  for (let seed = 0; seed < 24; seed++) {
    const { epochs } = stateOf(await run(seed));
    if (JSON.stringify(epochs.slice(0, expected.length)) !== JSON.stringify(expected)) lost.push(seed);
  }
  return lost;
}

test("an acknowledged batch survives a kill before a directory fsync, and then a power loss", async () => {
  const run = async (seed: number) => {
    const fixture = await logOf(1, [1, 1]);
    fixture.disk.onStep = (step) => {
      if (step === `syncFolder ${FOLDER}`) throw new Error("killed");
    };
    const gate = Promise.withResolvers<void>();
    void fixture.shared.epochSaves.pass(() => gate.promise);
    await append(fixture, 2);
    expect(fixture.log.ackableEnd).toBe(3);
    const checkpoint = { ...fixture.checkpoint, syncedEnd: fixture.log.syncedEnd };
    gate.resolve();
    await fixture.clock.advance(0);
    fixture.disk.onStep = () => undefined;
    fixture.disk.crash({ losesPageCache: false });
    await fixture.open({ ...KILL, checkpoint });
    fixture.disk.onStep = (step) => {
      if (step.startsWith(`write ${FOLDER}/${SEGMENT}`)) throw new Error("no power");
    };
    await append(fixture, 3).catch(() => undefined);
    fixture.disk.onStep = () => undefined;
    fixture.disk.crash({ losesPageCache: true, random: seededRandom(seed) });
    await fixture.open({ ...POWER_LOSS, checkpoint });
    return fixture;
  };
  expect(await seedsThatLose(run, [1, 1, 2])).toEqual([]);
});

test("a batch that was acknowledged as synced survives after syncing is turned off", async () => {
  const run = async (seed: number) => {
    const fixture = await logOf(1, [1, 1]);
    holdBackgroundSaves(fixture);
    await append(fixture, 2);
    expect(fixture.log.ackableEnd).toBe(3);
    fixture.log.configure({ ...fixture.config, flushMessages: Number.MAX_SAFE_INTEGER });
    await append(fixture, 3);
    fixture.disk.crash({ losesPageCache: true, random: seededRandom(seed) });
    await fixture.open(POWER_LOSS);
    return fixture;
  };
  expect(await seedsThatLose(run, [1, 1, 2])).toEqual([]);
});
