import type { Offset } from "#base/ids.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { ask } from "../protocol/ask.ts";
import type { Connection } from "../protocol/connection.ts";
import { partitionIndexes } from "../protocol/every-partition.ts";
import { coordinatorOf, Member } from "../protocol/group-member.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import { metadata } from "../protocol/requests.ts";
import { type RunningBroker, withConnection } from "../systems/system.ts";

const WINDOW_MS = 2000;

/** Topics of so many partitions each, with one record in every partition. */
interface Hosted {
  readonly topics: readonly string[];
  readonly partitions: number;
}

/** Warms up the broker on the request called `name`. `repeat` sends it for a while, and resolves to the count. */
export type WarmUpOn = (name: string, repeat: () => Promise<number>) => Promise<unknown>;

/** Microseconds of the broker's CPU time for a request that is sent again and again, after a warm-up. */
async function costOf(
  { pid }: RunningBroker,
  { name, warmUpOn }: { name: string; warmUpOn: WarmUpOn },
  request: () => Promise<unknown>,
): Promise<number> {
  const repeat = async (): Promise<number> => {
    let count = 0;
    for (const endMs = nowMs() + WINDOW_MS; nowMs() < endMs; count++) await request();
    return count;
  };
  await warmUpOn(name, repeat);
  const before = cpuSeconds([pid]);
  const count = await repeat();
  return ((cpuSeconds([pid]) - before) / count) * 1e6;
}

/** Opens a session with all partitions, at their ends but for the first. Resolves to what fetches that one's record. */
async function fetchSession(connection: Connection, hosted: Hosted): Promise<() => Promise<void>> {
  const topics = hosted.topics.map((topic, at) => ({
    topic,
    partitions: partitionIndexes(hosted.partitions).map((partition) => ({
      partition,
      fetchOffset: (at === 0 && partition === 0 ? 0 : 1) as Offset,
      partitionMaxBytes: 1_048_576,
    })),
  }));
  const always = { maxWaitMs: 500, minBytes: 1, forgottenTopicsData: [] };
  const { sessionId } = await ask(connection, fetch, 11, { ...always, sessionEpoch: 0, topics });
  let epoch = 0;
  return async () => {
    const { responses, errorCode } = await ask(connection, fetch, 11, {
      ...always,
      sessionId,
      sessionEpoch: ++epoch,
      topics: [],
    });
    if (!responses[0]?.partitions[0]?.records?.length) throw new Error(`a fetch returned no record: code ${errorCode}`);
  };
}

/** What three requests cost a broker whose answers are the same however much it hosts. Microseconds. */
export async function requestCosts(broker: RunningBroker, hosted: Hosted, warmUpOn: WarmUpOn) {
  const name = hosted.topics[0]!;
  const member = new Member(await coordinatorOf([broker], "costs"), "costs", { name, partitions: hosted.partitions });
  try {
    await member.introduce();
    await member.rejoin();
    // Heartbeats go first, because the member's session would expire during the other warm-ups.
    const heartbeat = await costOf(broker, { name: "heartbeats", warmUpOn }, () => member.isCurrent());
    return await withConnection(broker, async (connection) => ({
      heartbeat,
      fetch: await costOf(broker, { name: "fetches", warmUpOn }, await fetchSession(connection, hosted)),
      metadata: await costOf(broker, { name: "Metadata requests", warmUpOn }, () => metadata(connection, name)),
    }));
  } finally {
    member.close();
  }
}
