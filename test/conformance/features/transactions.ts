import { until } from "#testing/until.ts";
import { committedOffsets, topicOffsets } from "../../harness/clients/admin-offsets.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";

const COUNT = 20;

/** Resolves once partition 0 ends there. The marker of a transaction comes after its client was answered. */
async function untilEnd({ cluster, topic }: Bench, end: number): Promise<void> {
  await until(`${topic} ends at ${end}`, async () => {
    const [first] = await topicOffsets(cluster.admin, topic);
    return first?.high === `${end}`;
  });
}

async function whatIsCommitted({ cluster, driver, topic }: Bench, wanted: readonly string[]): Promise<void> {
  mustBe("another client reads", await cluster.values(topic), wanted);
  mustBe("it reads itself", (await driver.run("read", { count: wanted.length })).values(), wanted);
}

const endings: Feature = {
  name: "transactions",
  what:
    `Writes ${COUNT} records in an aborted transaction and ${COUNT} in a committed one. All are stored; the ` +
    "client and a second client read only the committed records.",
  async run(bench) {
    await bench.cluster.makeTopic(bench.topic, { partitions: 1 });
    // Each ends with a marker, which takes an offset.
    for (const [before, prefix] of ["aborted", "committed"].entries()) {
      await bench.driver.run("transact", { prefix, count: COUNT, isCommitted: prefix === "committed" });
      await untilEnd(bench, (before + 1) * (COUNT + 1));
    }
    await whatIsCommitted(bench, valuesOf("committed", COUNT));
  },
};

/** What the group has committed of the topic's only partition; −1 without a commit. */
async function committedOf({ cluster, topic: groupId }: Bench, topic: string): Promise<number> {
  const [read] = await committedOffsets(cluster.admin, { groupId, topics: [topic] });
  return Number(read?.partitions[0]?.offset ?? -1);
}

const exactlyOnce: Feature = {
  name: "exactly-once processing",
  what:
    "A group member consumes records, produces them to another topic and commits its offsets, in one " +
    "transaction. The first transaction is aborted, a second member starts from the same offsets, and a third " +
    "continues. Each record is in the output once.",
  async run(bench) {
    const from = `${bench.topic}.from`;
    const values = valuesOf("value", 2 * COUNT);
    await Promise.all([bench.topic, from].map((topic) => bench.cluster.makeTopic(topic, { partitions: 1 })));
    await bench.cluster.write(from, { values, partitions: 1 });
    for (const [before, { isCommitted, offset }] of [
      { isCommitted: false, offset: -1 },
      { isCommitted: true, offset: COUNT },
      { isCommitted: true, offset: 2 * COUNT },
    ].entries()) {
      await bench.driver.run("copy", { from, group: bench.topic, count: COUNT, isCommitted });
      await untilEnd(bench, (before + 1) * (COUNT + 1));
      await until(`the group is at ${offset}`, async () => (await committedOf(bench, from)) === offset);
    }
    await whatIsCommitted(bench, values);
  },
};

export const transactions: readonly Feature[] = [endings, exactlyOnce];
