import { type Feature, valuesOf } from "./feature.ts";
import { areShared, hasAll, PARTITIONS, readOn, untilRead, untilShared, write } from "./groups.ts";
import { comesBack } from "./static-member.ts";

const protocol = "consumer";

const newGroup: Feature = {
  name: "new consumer group",
  what:
    "The group of two with `group.protocol=consumer` (KIP-848): while the second member comes, the first keeps what " +
    "it does not have to give up. Every record is read.",
  async run(bench) {
    const options = { group: bench.topic, protocol } as const;
    await bench.cluster.makeTopic(bench.topic, { partitions: PARTITIONS });
    const first = bench.driver.start("member", options);
    await first.until("it owns all partitions", () => areShared(first));
    const other = bench.driver.start("member", options);
    await untilShared(first, other);
    const kept = first.owns() ?? [];
    if (kept.length !== PARTITIONS / 2) throw new Error(`the first member keeps partitions ${kept.join()}`);
    await readOn(bench, first, other);
  },
};

const patterns: Feature = {
  name: "new group with a pattern",
  what: "A member subscribes to a regular expression with `group.protocol=consumer`, and reads its topic.",
  async run(bench) {
    const { cluster, driver, topic } = bench;
    await cluster.makeTopic(topic, { partitions: PARTITIONS });
    const member = driver.start("member", { group: topic, protocol, pattern: `${topic.slice(0, -1)}.` });
    await member.until("it owns all partitions", () => areShared(member));
    await write(bench, "found");
    await member.until("it has read all", () => hasAll(valuesOf("found", PARTITIONS * 10), member));
    await member.finish();
  },
};

const staticMember: Feature = {
  name: "static member of a new group",
  what:
    "One of two static members with `group.protocol=consumer` ends and is started again: it has the partitions that " +
    "it had, and the other hears of nothing.",
  run: (bench) => comesBack(bench, { protocol }, (member) => member.finish()),
};

const migration: Feature = {
  name: "migration of a living group",
  what:
    "A group of two classic members is rolled to `group.protocol=consumer`, one member after the other. The members " +
    "share the partitions at each step, and every record is read.",
  async run(bench) {
    const { driver, topic } = bench;
    await bench.cluster.makeTopic(topic, { partitions: PARTITIONS });
    const classic = [driver.start("member", { group: topic }), driver.start("member", { group: topic })] as const;
    await untilShared(...classic);
    await classic[0].finish();
    const first = driver.start("member", { group: topic, protocol });
    await untilShared(classic[1], first);
    await write(bench, "mixed");
    await untilRead(valuesOf("mixed", PARTITIONS * 10), classic[1], first);
    await classic[1].finish();
    const other = driver.start("member", { group: topic, protocol });
    await untilShared(first, other);
    await readOn(bench, first, other);
  },
};

/** What is asked of clients that speak the protocol of KIP-848. */
export const consumerProtocol: readonly Feature[] = [newGroup, patterns, staticMember, migration];
