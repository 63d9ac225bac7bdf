import { expect, jest, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { CHECKED_SUFFIX, EPOCHS_NAME, logName } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import { LogFolder } from "../log-folder.ts";
import { putFile } from "../testing/file-damage.ts";
import { FOLDER, LogFixture } from "../testing/log-fixture.ts";

/** Every batch has one record of three bytes. */
const BATCH_BYTES = 71;
const LOWEST_EPOCH_BYTE = 15;
const COPY = EPOCHS_NAME + CHECKED_SUFFIX;
const SEGMENT = logName(offset(0));

/** Appends one batch for each epoch, and lets the background work finish. */
async function append(fixture: LogFixture, epochs: readonly number[]): Promise<void> {
  for (const epoch of epochs) fixture.append(["abc"], { epoch });
  await fixture.written();
  await fixture.clock.advance(0);
}

async function logOf(epochs: readonly number[], config: Partial<LogConfig> = {}): Promise<LogFixture> {
  const fixture = new LogFixture(config);
  await fixture.open();
  await append(fixture, epochs);
  return fixture;
}

const contentOf = ({ disk }: LogFixture, name: string): Uint8Array => disk.contentOf(`${FOLDER}/${name}`)!.slice();

/** The power fails after the kernel has written the segment back, and nothing else. */
async function losePower(fixture: LogFixture): Promise<void> {
  const records = contentOf(fixture, SEGMENT);
  fixture.disk.crash({ losesPageCache: true });
  await putFile(fixture.disk, SEGMENT, records);
}

const flipEpoch = ({ disk }: LogFixture, batch: number): void =>
  disk.corrupt(`${FOLDER}/${SEGMENT}`, batch * BATCH_BYTES + LOWEST_EPOCH_BYTE);

async function recover(fixture: LogFixture, { hasPageCache = false } = {}) {
  const log = await fixture.open({ hasPageCache, isOfThisVersion: true });
  const epochs = Array.from({ length: log.logEnd }, (_, at) => log.epochAt(offset(at)));
  return { epochs, damaged: log.damage.ranges.map(({ from }) => from) };
}

test.each([
  ["last batch of an epoch", [0, 0, 0, 1, 1], 2],
  ["first batch of an epoch", [0, 0, 1, 1, 1], 2],
  ["only batch of an epoch", [0, 0, 2, 4, 4], 2],
  ["only batch of the last epoch", [0, 0, 1], 2],
  ["only batch of a log", [0], 0],
])("after a power loss, a flipped epoch in the unsynced %s is not adopted", async (_, epochs, batch) => {
  const fixture = await logOf(epochs);
  await losePower(fixture);
  flipEpoch(fixture, batch);
  expect(await recover(fixture)).toEqual({ epochs: epochs.slice(0, batch), damaged: [] });
});

test("a last batch cannot undo an epoch that both files record, even if an older version may have run", async () => {
  const fixture = await logOf([0, 0, 1]);
  await losePower(fixture);
  flipEpoch(fixture, 2);
  const log = await fixture.open({ hasPageCache: false, isOfThisVersion: false });
  expect(log.logEnd).toBe(2);
});

test("the same flipped epoch in two adjacent batches is not adopted, and costs no later batch", async () => {
  const fixture = await logOf([0, 0, 0, 0, 0]);
  fixture.disk.crash({ losesPageCache: false });
  for (const batch of [1, 2]) flipEpoch(fixture, batch);
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, 0, 0, 0], damaged: [1] });
});

test.each([[[2]], [[2, 4]]])("an older copy of the epochs costs no batch of the epochs %j", async (later) => {
  const fixture = await logOf([0, 0]);
  const older = contentOf(fixture, COPY);
  await append(fixture, later);
  fixture.disk.crash({ losesPageCache: false });
  await putFile(fixture.disk, COPY, older);
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, ...later], damaged: [] });
});

test("an older copy with a truncated epoch costs no batch of the epoch that replaced it", async () => {
  const fixture = await logOf([0, 0, 3]);
  const older = contentOf(fixture, COPY);
  await fixture.log.truncateTo(offset(2));
  await append(fixture, [2]);
  fixture.disk.crash({ losesPageCache: false });
  await putFile(fixture.disk, COPY, older);
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, 2], damaged: [] });
});

test("recovery saves an epoch that the last process did not, so that damage to the copy costs no batch", async () => {
  const fixture = await logOf([0, 0]);
  const older = contentOf(fixture, EPOCHS_NAME);
  await append(fixture, [2]);
  fixture.disk.crash({ losesPageCache: false });
  await putFile(fixture.disk, EPOCHS_NAME, older);
  await recover(fixture, { hasPageCache: true });
  fixture.log.resumeEpochSave();
  await fixture.clock.advance(0);
  fixture.disk.crash({ losesPageCache: false });
  fixture.disk.corrupt(`${FOLDER}/${COPY}`, 0);
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, 2], damaged: [] });
});

/** Recovers after a power loss, with a damaged `leader-epoch-checkpoint`. */
async function recoverFromCopy(fixture: LogFixture) {
  await losePower(fixture);
  await putFile(fixture.disk, EPOCHS_NAME, Buffer.from("damaged"));
  return await recover(fixture);
}

test("a write of the copy that is lost while the file is closed costs no batch once the epochs are saved", async () => {
  const fixture = await logOf([0, 0]);
  const older = contentOf(fixture, COPY);
  const { promise, resolve } = Promise.withResolvers<void>();
  void fixture.shared.epochSaves.pass(() => promise);
  await append(fixture, [2]);
  await putFile(fixture.disk, COPY, older);
  resolve();
  await fixture.shared.epochSaves.pass(async () => undefined);
  expect(await recoverFromCopy(fixture)).toEqual({ epochs: [0, 0, 2], damaged: [] });
});

test("recovery syncs the copy that it rewrites, so that a damaged checkpoint costs no batch", async () => {
  const fixture = await logOf([0, 0]);
  const older = contentOf(fixture, COPY);
  await append(fixture, [2]);
  await losePower(fixture);
  await putFile(fixture.disk, COPY, older);
  await recover(fixture);
  expect(await recoverFromCopy(fixture)).toEqual({ epochs: [0, 0, 2], damaged: [] });
});

test("an epoch that begins during a save is synced in both files after a kill", async () => {
  const fixture = await logOf([0]);
  const { writeEpochs } = LogFolder.prototype;
  const spy = jest.spyOn(LogFolder.prototype, "writeEpochs");
  spy.mockImplementationOnce(async function (this: LogFolder, epochs) {
    // Other logs keep the next save waiting.
    void fixture.shared.epochSaves.pass(() => new Promise(() => undefined));
    fixture.append(["abc"], { epoch: 2 });
    await fixture.written();
    await writeEpochs.call(this, epochs);
  });
  await append(fixture, [1]);
  await spy.mock.results[0]!.value;
  spy.mockRestore();
  fixture.disk.crash({ losesPageCache: false });
  await recover(fixture, { hasPageCache: true });
  fixture.log.resumeEpochSave();
  await fixture.clock.advance(0);
  expect(await recoverFromCopy(fixture)).toEqual({ epochs: [0, 1, 2], damaged: [] });
});

/** The process is killed while the save of epoch 2 is still queued. */
async function killedBeforeSave(): Promise<LogFixture> {
  const fixture = await logOf([0, 0]);
  void fixture.shared.epochSaves.pass(() => new Promise(() => undefined));
  await append(fixture, [2]);
  fixture.disk.crash({ losesPageCache: false });
  return fixture;
}

test("after a kill, a log opens without an fsync, and its listener learns if the resumed save fails", async () => {
  const fixture = await killedBeforeSave();
  fixture.disk.failNextSync = true;
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, 2], damaged: [] });
  fixture.log.resumeEpochSave();
  await fixture.clock.advance(0);
  expect(fixture.failures).toHaveLength(1);
});

test.each([
  ["the page cache may be lost", { hasPageCache: false }],
  ["a write has failed", { hasPageCache: true, hasFailed: true }],
])("if %s, a log opens only after its epochs are saved", async (_, previous) => {
  const fixture = await killedBeforeSave();
  const older = contentOf(fixture, EPOCHS_NAME);
  await fixture.open({ ...previous, isOfThisVersion: true });
  fixture.disk.crash({ losesPageCache: true });
  expect(contentOf(fixture, EPOCHS_NAME)).not.toEqual(older);
});

test("with flush.messages=1 the first batch of an epoch survives a power loss once it is acknowledged", async () => {
  const fixture = await logOf([0], { flushMessages: 1 });
  // Other logs keep the background save waiting.
  void fixture.shared.epochSaves.pass(() => new Promise(() => undefined));
  await append(fixture, [2]);
  expect(fixture.log.ackableEnd).toBe(2);
  fixture.disk.crash({ losesPageCache: true });
  expect(await recover(fixture)).toEqual({ epochs: [0, 2], damaged: [] });
});

test("a failed fsync that reverts the copy of the epochs costs no batch", async () => {
  const fixture = await logOf([0, 0]);
  const older = contentOf(fixture, COPY);
  const { promise, resolve } = Promise.withResolvers<void>();
  void fixture.shared.epochSaves.pass(() => promise);
  await append(fixture, [2]);
  await putFile(fixture.disk, COPY, older);
  fixture.disk.failNextSync = true;
  resolve();
  while (fixture.failures.length === 0) await fixture.clock.advance(0);
  fixture.disk.crash({ losesPageCache: false });
  expect(await recover(fixture, { hasPageCache: true })).toEqual({ epochs: [0, 0, 2], damaged: [] });
});
