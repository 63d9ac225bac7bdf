import assert from "node:assert/strict";
import { isTidemarkError } from "#base/errors.ts";
import { brokerId, type Incarnation, leaderEpoch, offset, partitionIndex, type TimestampMs } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { Disk } from "#ports/disk.ts";
import { LogFolders } from "../../../broker/log-manager/log-folders.ts";
import type { StoredPartition } from "../../../broker/replication/log-store.ts";
import { DataFolder } from "../../../broker/storage/directory/data-folder.ts";
import { defaultLogConfig, type LogConfig } from "../../../broker/storage/log-config.ts";
import type { PartitionLog } from "../../../broker/storage/partition-log.ts";
import { batchOf, seededRandom } from "../../../broker/storage/testing/log-fixture.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { comparable, type Target } from "../target.ts";
import { type DiskImage, diskWith, imageOf, UnmarkedDisk } from "./disk-image.ts";
import { TOPIC_ID } from "./metadata-samples.ts";

/*
 * A broker writes a data directory, and each kind of file in it becomes a target: a file that a later version adds is
 * covered without a change here. The target opens the directory with that file replaced, and reads everything.
 */

const CONFIG: LogConfig = { ...defaultLogConfig, segmentBytes: 600, indexIntervalBytes: 100 };
/** Each has one record, so that every offset can be read alone. */
const BATCHES = 20;
/** A broker that does not stop cleanly has written the rest after its last checkpoint. */
const CHECKPOINTED = 18;
const LOG_START = offset(2);
const EPOCH_AT = 12;
const UNREADABLE = "unreadable";
const TOPICS = ["plain", "transactional"];

const STOPS = ["a clean stop", "a kill", "a reboot"] as const;
type Stop = (typeof STOPS)[number];
const WRITER = "writer" as Incarnation;

async function open(
  disk: Disk,
  { incarnation, bootId }: { incarnation: Incarnation; bootId: string },
): Promise<{ folder: DataFolder; logs: LogFolders; partitions: StoredPartition[] }> {
  const host = { bootId, device: "1", mountId: "1" };
  const folder = await DataFolder.open({
    disk,
    random: seededRandom(1),
    clusterId: "cluster",
    brokerId: brokerId(0),
    host,
  });
  const logs = new LogFolders({ disk, clock: new FakeClock(), logger: silent }, folder, { mayLeaveOut: true });
  const partitions = await logs.recover(() => CONFIG);
  await folder.begin(incarnation);
  return { folder, logs, partitions };
}

/** In the transactional topic. Aborts and commits alternate. */
const isMarker = (at: number): boolean => at % 4 === 3;

function batchAt(at: number, topic: string): Uint8Array {
  const timestamp = 1000 + at;
  const isTransactional = topic === "transactional";
  if (isTransactional && isMarker(at)) {
    return endMarker({ producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, isCommit: at % 8 === 7 }, timestamp);
  }
  const baseSequence = isTransactional ? at - (at >> 2) : at;
  return batchOf([`value ${at}`], { timestamp, isTransactional, producer: { id: 7, epoch: 0, baseSequence } });
}

async function written(stop: Stop): Promise<DiskImage> {
  const disk = new UnmarkedDisk();
  const { folder, logs } = await open(disk, { incarnation: WRITER, bootId: "first" });
  const partitions: StoredPartition[] = [];
  for (const topic of TOPICS) {
    partitions.push(await logs.open({ topic, topicId: TOPIC_ID, partition: partitionIndex(0) }, CONFIG));
  }
  const checkpoint = (): Promise<void> =>
    logs.checkpoint(partitions.map((partition) => ({ ...partition, highWatermark: partition.log.logEnd })));
  for (let at = 0; at < BATCHES; at++) {
    if (at === CHECKPOINTED) await checkpoint();
    for (const { log, topic } of partitions) {
      log.appendAsLeader(batchAt(at, topic), { leaderEpoch: leaderEpoch(Math.floor(at / 6)), nowMs: 1000 + at });
      await log.flush();
      if (at === LOG_START) log.advanceLogStart(LOG_START);
    }
  }
  if (stop !== "a clean stop") return imageOf(disk);
  for (const { log } of partitions) await log.close();
  await checkpoint();
  const closed = partitions.map(({ log, topicId }) => ({ folder: log.folder, topicId, summary: () => log.summary() }));
  await folder.markCleanStop(WRITER, closed);
  return imageOf(disk);
}

async function orUnreadable(read: () => Promise<unknown>): Promise<unknown> {
  try {
    return comparable(await read());
  } catch (error) {
    if (isTidemarkError(error) && error.code === "LOG_CORRUPT") return UNREADABLE;
    throw error;
  }
}

/** What clients can learn from a log, by question. */
async function answersOf(log: PartitionLog): Promise<Map<string, unknown>> {
  const answers = new Map<string, unknown>();
  const ask = async (question: string, read: () => Promise<unknown>): Promise<void> =>
    void answers.set(question, await orUnreadable(read));
  for (let at = Math.max(LOG_START, log.logStart); at < Math.min(log.logEnd, BATCHES + 1); at++) {
    const [from, to] = [offset(at), offset(at + 1)];
    const read = async (): Promise<Buffer> => Buffer.concat(await log.read(from, { endOffset: to, maxBytes: 1 }));
    await ask(`batch ${at}`, async () => (await read()).fill(0, EPOCH_AT, EPOCH_AT + 4));
    await ask(`epoch ${at}`, async () => [(await read()).readInt32BE(EPOCH_AT), log.epochAt(from)]);
    if (answers.get(`batch ${at}`) !== UNREADABLE && from < log.lastStableOffset(log.logEnd) && !isMarker(at)) {
      const isAborted = async (): Promise<boolean> =>
        (await log.abortedBetween(from, to)).some(
          ({ firstOffset, lastOffset }) => firstOffset <= at && at < lastOffset,
        );
      await ask(`aborted ${at}`, isAborted);
    }
    await ask(`timestamp ${at}`, () => log.offsetForTimestamp((1000 + at) as TimestampMs));
  }
  return answers;
}

interface Outcome {
  /** The replica knows that it may be incomplete. */
  readonly isDamaged: boolean;
  readonly logStart: number;
  readonly logEnd: number;
  readonly answers: ReadonlyMap<string, unknown>;
}

async function outcomesOn(disk: Disk, stop: Stop): Promise<Map<string, Outcome>> {
  const bootId = stop === "a reboot" ? "second" : "first";
  const { partitions } = await open(disk, { incarnation: "reader" as Incarnation, bootId });
  const outcomes = new Map<string, Outcome>();
  for (const { topic, log, isDamaged } of partitions) {
    outcomes.set(topic, { isDamaged, logStart: log.logStart, logEnd: log.logEnd, answers: await answersOf(log) });
    await log.close();
  }
  return outcomes;
}

/** A replica that may be incomplete serves no client and does not vouch for its epochs, but keeps its batches. */
function checkOutcome(found: Outcome, intact: Outcome, { isSegment, end }: { isSegment: boolean; end: number }): void {
  for (const [question, answer] of found.answers) {
    if (found.isDamaged && !question.startsWith("batch")) continue;
    if (answer === UNREADABLE && (isSegment || found.isDamaged)) continue;
    assert.deepEqual(answer, intact.answers.get(question), `${question} is ${JSON.stringify(answer)}`);
  }
  if (found.isDamaged) return;
  assert(found.logStart <= LOG_START, `the log start rose to ${found.logStart}`);
  assert(end <= found.logEnd && found.logEnd <= BATCHES, `the log end moved to ${found.logEnd}`);
}

/** The first and the last file of each kind in each directory, and a segment between them. */
function representatives(image: DiskImage): string[] {
  const files = [...image.keys()].filter((file) => image.get(file)!.length > 0);
  const kinds = Map.groupBy(files, (file) => file.replace(/\d{20}/, ""));
  return [...kinds].flatMap(([kind, same]) => {
    const chosen = kind.endsWith(".log") ? [same[0], same[1], same.at(-1)] : [same[0], same.at(-1)];
    return [...new Set(chosen)].filter((file) => file !== undefined);
  });
}

async function targetsAfter(stop: Stop): Promise<Target[]> {
  const image = await written(stop);
  // The page cache matters only for the files of a log's end.
  const files = representatives(image).filter((file) => stop !== "a reboot" || /\.log$|epoch/.test(file));
  const intact = await outcomesOn(await diskWith(image, { file: files[0]!, content: image.get(files[0]!)! }), stop);
  const whole = TOPICS.map((topic) => ({ topic, isDamaged: false, logStart: LOG_START, logEnd: BATCHES, unread: 0 }));
  return files.map((file) => ({
    name: `${file} after ${stop}`,
    samples: [{ bytes: image.get(file)!, value: whole }],
    decode: async (content) => {
      const outcomes = await outcomesOn(await diskWith(image, { file, content }), stop);
      const expected = { isSegment: file.endsWith(".log"), end: stop === "a reboot" ? CHECKPOINTED : BATCHES };
      for (const [topic, outcome] of outcomes) checkOutcome(outcome, intact.get(topic)!, expected);
      return Array.from(outcomes, ([topic, { answers, ...ends }]) => {
        return { topic, ...ends, unread: [...answers.values()].filter((answer) => answer === UNREADABLE).length };
      });
    },
    errors: file === "meta.properties" ? ["FOLDER_OF_ANOTHER_CLUSTER", "LOG_CORRUPT"] : [],
    weight: 0.05,
  }));
}

export const dataDirectoryTargets = async (): Promise<Target[]> => (await Promise.all(STOPS.map(targetsAfter))).flat();
