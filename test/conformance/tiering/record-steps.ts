import type { Session } from "./session.ts";

/** The same for both systems, and within the default retention. */
const FIRST_MS = Date.now() - 3_600_000;
const timeOf = (offset: number): number => FIRST_MS + 1000 * offset;
const times = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, n) => timeOf(from + n));

/** A segment has ten records. */
const SEGMENTS = { "segment.bytes": 1_048_576 };
const TIERED = { ...SEGMENTS, "remote.storage.enable": true, "local.retention.bytes": 1 };
const THIRTY_REMOTE = { "latest-tiered": 29, "earliest-local": 30 };

async function fill(session: Session, topic: string): Promise<void> {
  await session.note(`create ${topic}`, session.tools.create(topic, TIERED));
  await session.tools.produce(topic, times(0, 35));
}

/** Gives a system the time in which it would have uploaded the segments of other topics. */
async function untilAnotherTopicIsUploaded(session: Session, topic: string): Promise<void> {
  await fill(session, topic);
  await session.untilOffsets(topic, THIRTY_REMOTE);
}

async function withoutRemoteSegments(session: Session): Promise<void> {
  const { tools } = session;
  await tools.create("untiered", SEGMENTS);
  await tools.produce("untiered", times(0, 35));
  await session.noteOffsets("untiered", "untiered", { latest: 35 });
  await tools.create("small", TIERED);
  await session.noteOffsets("empty", "small", { latest: 0 });
  await tools.produce("small", times(0, 5));
  await session.noteOffsets("nothing uploaded", "small", { latest: 5 });
  await tools.deleteRecords("small", 5);
  await session.noteOffsets("emptied", "small", { earliest: 5 });
  await session.note("enable on an existing topic", tools.alter("untiered", TIERED));
  await session.noteOffsets("enabled later", "untiered", THIRTY_REMOTE);
}

async function reads(session: Session): Promise<void> {
  const { tools } = session;
  await fill(session, "reads");
  await session.noteOffsets("both tiers", "reads", THIRTY_REMOTE);
  await session.note("describe the topic", tools.describe("reads"));
  await session.note("consume from the beginning", tools.consume("reads", 35));
  for (const offset of [0, 9, 10, 29, 30, 34, 36]) await session.note(`poll at ${offset}`, tools.poll("reads", offset));
  for (const offset of [-1, 0, 9.5, 15, 29, 29.5, 34, 35]) {
    await session.note(`get-offsets at the time of ${offset}`, tools.offset("reads", timeOf(offset)));
    await session.note(`offsetsForTimes at the time of ${offset}`, tools.offsetsForTimes("reads", timeOf(offset)));
  }
  await session.until("all replicas have one size", async () => !(await tools.logDirs("reads")).includes(" "));
  await session.note("log-dirs", tools.logDirs("reads"));

  await tools.create("unordered", TIERED);
  await tools.produce("unordered", times(0, 35).with(15, timeOf(100)));
  await session.noteOffsets("highest timestamp is remote", "unordered", THIRTY_REMOTE);
  await session.note("a remote record precedes a local match", tools.offsetsForTimes("unordered", timeOf(32)));
}

/** One aborted transaction spans two remote segments, and another spans both tiers. */
async function transactions(session: Session): Promise<void> {
  const { tools } = session;
  await tools.create("transactions", TIERED);
  let end = 0;
  for (const [at, count] of [7, 7, 12, 7, 2].entries()) {
    await tools.produce("transactions", times(end, end + count), at % 2 === 0 ? "commit" : "abort");
    end += count + 1;
    await session.untilOffsets("transactions", { latest: end });
  }
  await session.untilOffsets("transactions", { "earliest-local": 33 });
  const committed = tools.consume("transactions", 21, "--isolation-level", "read_committed");
  await session.note("consume read_committed", committed);
  await session.note("consume read_uncommitted", tools.consume("transactions", 35));
}

async function deletions(session: Session): Promise<void> {
  const { tools } = session;
  await fill(session, "deletions");
  await session.untilOffsets("deletions", THIRTY_REMOTE);
  await session.note("delete records beyond the end", tools.deleteRecords("deletions", 36));
  for (const offset of [15, 32]) {
    const state = `deleted below ${offset}`;
    await session.note(`${state}: delete-records`, tools.deleteRecords("deletions", offset));
    await untilAnotherTopicIsUploaded(session, `after-${offset}`);
    await session.noteOffsets(state, "deletions", { earliest: offset });
    await session.note(`${state}: consume`, tools.consume("deletions", 35 - offset));
    await session.note(`${state}: poll below`, tools.poll("deletions", offset - 1));
    await session.note(`${state}: offsetsForTimes`, tools.offsetsForTimes("deletions", timeOf(0)));
  }
  await session.note("delete the topic", tools.delete("deletions"));
}

/** Tidemark would put several waiting segments into one remote segment, which retention removes as a whole. */
async function retention(session: Session): Promise<void> {
  const { tools } = session;
  await tools.create("retained", TIERED);
  await tools.produce("retained", times(0, 5));
  for (const end of [10, 20, 30]) {
    await tools.produce("retained", times(end - 5, end + 5));
    await session.untilOffsets("retained", { "latest-tiered": end - 1, "earliest-local": end });
  }
  await session.note("lower retention.bytes", tools.alter("retained", { "retention.bytes": 2_000_000 }));
  await session.noteOffsets("retention.bytes", "retained", { earliest: 10 });
}

async function disabling(session: Session): Promise<void> {
  const { tools } = session;
  const topic = "switched";
  await fill(session, topic);
  await session.untilOffsets(topic, THIRTY_REMOTE);
  await session.note("disable without deletion", tools.alter(topic, { "remote.storage.enable": false }));
  await session.note("stop uploads with a local retention", tools.alter(topic, { "remote.log.copy.disable": true }));
  const noCopy = { "remote.log.copy.disable": true, "local.retention.bytes": -2 };
  await session.note("stop uploads", tools.alter(topic, noCopy));
  await session.untilConfig(topic, "remote.log.copy.disable", true);
  await tools.produce(topic, times(35, 45));
  await untilAnotherTopicIsUploaded(session, "after-stop");
  await session.noteOffsets("uploads stopped", topic, { latest: 45 });
  await session.note("uploads stopped: consume", tools.consume(topic, 45));

  await session.note("resume uploads", tools.alter(topic, { ...TIERED, "remote.log.copy.disable": false }));
  await session.noteOffsets("uploads resumed", topic, { "latest-tiered": 39, "earliest-local": 40 });

  const off = { "remote.storage.enable": false, "remote.log.delete.on.disable": true };
  await session.note("disable with deletion", tools.alter(topic, off));
  await session.noteOffsets("disabled", topic, { earliest: 40 });
  await session.note("disabled: consume", tools.consume(topic, 5));
  await session.note("disabled: poll below", tools.poll(topic, 39));

  await session.note("enable again", tools.alter(topic, { "remote.storage.enable": true }));
  await tools.produce(topic, times(45, 65));
  await session.noteOffsets("enabled again", topic, { "latest-tiered": 59, "earliest-local": 60 });
  await session.note("enabled again: consume", tools.consume(topic, 25));
  await session.note("remove remote.storage.enable", tools.unset("unordered", "remote.storage.enable"));
}

async function copyLag(session: Session): Promise<void> {
  const lag = { "remote.copy.lag.bytes": 2_000_000, "remote.copy.lag.ms": 86_400_000 };
  await session.tools.create("lagging", { ...SEGMENTS, "remote.storage.enable": true, ...lag });
  await session.tools.produce("lagging", times(0, 35));
  await untilAnotherTopicIsUploaded(session, "after-lag");
  await session.noteOffsets("copy lag", "lagging", { "latest-tiered": 9 });
}

export async function recordSteps(session: Session): Promise<void> {
  const scenarios = [withoutRemoteSegments, reads, transactions, deletions, retention, disabling, copyLag];
  for (const steps of scenarios) await steps(session);
}
