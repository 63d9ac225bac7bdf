import { sleep } from "#base/clock.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { GroupObserver } from "./group-member.ts";

const INTERVAL_MS = 200;

/** Keeps asking one broker for a group's stable offset, like a consumer that has not heard of a new coordinator. */
export async function probeOffsets(
  client: ClusterClient,
  { broker, group, topic, observer }: { broker: number; group: string; topic: string; observer: GroupObserver },
): Promise<never> {
  const groups = [{ groupId: group, topics: [{ name: topic, partitionIndexes: [0] }] }];
  const request = { groupId: "", topics: [], groups, requireStable: true };
  // A stable offset must be current in every generation.
  const asker = { group, generation: Number.POSITIVE_INFINITY, member: `a client of broker ${broker}`, partition: 0 };
  for (;;) {
    await sleep(client.process.clock, INTERVAL_MS);
    const tell = observer.fetching(asker);
    const response = await client.connection(broker)?.ask(offsetFetch, 9, request);
    const fetched = response?.groups[0]?.topics[0]?.partitions[0];
    if (fetched?.errorCode === 0) tell(fetched.committedOffset);
  }
}
