import type { Driven } from "../../harness/clients/driver.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";

const COUNT = 100;
const BEGINNING_MS = 500;

const write = ({ cluster, topic }: Bench, values: readonly string[]): Promise<void> =>
  cluster.write(topic, { values: [...values], partitions: 1 });

const readBy = (members: readonly Driven[], prefix: string): string[] =>
  members
    .flatMap((member) => member.values())
    .filter((value) => value.startsWith(prefix))
    .sort();

/** A new share group begins at the end of the partition: writes until its members read. */
async function untilBegun(bench: Bench, member: Driven): Promise<void> {
  let isOver = false;
  const writing = (async () => {
    for (let n = 0; !isOver; n++) {
      await write(bench, [`begin-${n}`]);
      await new Promise((resolve) => setTimeout(resolve, BEGINNING_MS));
    }
  })();
  try {
    await member.until("it reads", () => member.values().length > 0);
  } finally {
    isOver = true;
    await writing;
  }
}

/** Has `members` read `COUNT` records, which takes that each comes to one of them. */
async function share(bench: Bench, members: readonly Driven[], prefix: string): Promise<void> {
  const wanted = valuesOf(prefix, COUNT).sort();
  for (const value of wanted) await write(bench, [value]);
  // Each looks again when its own member says something.
  const isRead = (): boolean => readBy(members, prefix).length >= COUNT;
  await Promise.race(members.map((member) => member.until("all is read", isRead)));
  mustBe(`of those written as ${prefix} its members read, sorted,`, readBy(members, prefix), wanted);
}

export const shareGroup: Feature = {
  name: "share group",
  what:
    `Two members of a share group consume one partition, and each of ${COUNT} records is delivered to one of ` +
    "them. One member leaves, and the other receives all later records.",
  async run(bench) {
    await bench.cluster.makeTopic(bench.topic, { partitions: 1 });
    const first = bench.driver.start("share", { group: bench.topic });
    await untilBegun(bench, first);
    const second = bench.driver.start("share", { group: bench.topic });
    await share(bench, [first, second], "both");
    await first.finish();
    await share(bench, [second], "one");
    await second.finish();
  },
};
