import { BROKERS } from "../../harness/clients/cluster.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";
import { hasAll } from "./groups.ts";

/** The cluster needs this config from its start. */
export const RACK_AWARE = { "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" };

const rackOf = (broker: number): string => `zone-${broker}`;

async function readThroughCrash({ cluster, driver, topic }: Bench): Promise<void> {
  await cluster.makeTopic(topic, { partitions: 1 });
  const leader = await cluster.leaderOf(topic);
  const follower = (leader + 1) % BROKERS.length;
  const member = driver.start("member", { group: topic, rack: rackOf(follower) });
  const written: string[] = [];
  const writeAndRead = async (phase: string): Promise<void> => {
    const values = valuesOf(phase, 20);
    written.push(...values);
    await cluster.write(topic, { values, partitions: 1 });
    await member.until(`it has read the records from ${phase} the crash`, () => hasAll(values, member));
  };
  await writeAndRead("before");
  const sentBytes = await Promise.all(BROKERS.map((broker) => cluster.bytesOut(broker, topic)));
  const senders = BROKERS.filter((broker) => sentBytes[broker] !== 0);
  mustBe("the brokers that sent records", senders, [follower]);
  cluster.signal(follower, "SIGKILL");
  await writeAndRead("during");
  await cluster.untilInSync();
  await writeAndRead("after");
  await member.finish();
  // The follower may also have been the group's coordinator, and a rebalance repeats uncommitted records.
  mustBe("the consumed records", [...new Set(member.values())], written);
}

export const followerFetching: Feature = {
  name: "follower fetching",
  what:
    "A consumer reads only from the follower in its rack. That follower is killed and returns, and the consumer " +
    "misses no record.",
  async run(bench) {
    await bench.cluster.setRacks(rackOf);
    try {
      await readThroughCrash(bench);
    } finally {
      await bench.cluster.setRacks(() => null);
    }
  },
};
