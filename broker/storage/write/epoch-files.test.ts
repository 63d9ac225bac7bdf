import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { CHECKED_SUFFIX, EPOCHS_NAME, logName } from "../files/file-names.ts";
import { putFile } from "../testing/file-damage.ts";
import { FOLDER, LogFixture, seededRandom } from "../testing/log-fixture.ts";

const COPY = EPOCHS_NAME + CHECKED_SUFFIX;
const SEGMENT = logName(offset(0));
const POWER_LOSS = { hasPageCache: false, isOfThisVersion: true };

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
    await open({ hasPageCache: true, isOfThisVersion: true });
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
