import type { Driven, Verbs } from "../../harness/clients/driver.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";
import { PARTITIONS, untilRead, untilShared, write } from "./groups.ts";

/** One of two static members goes, as `end` says, and comes back without the other hearing of it. */
export async function comesBack(
  bench: Bench,
  options: Pick<Verbs["member"], "protocol">,
  end: (member: Driven) => Promise<unknown>,
): Promise<void> {
  const { driver, topic } = bench;
  await bench.cluster.makeTopic(topic, { partitions: PARTITIONS });
  const start = (instance: string): Driven => driver.start("member", { group: topic, instance, ...options });
  const [stays, goes] = [start("stays"), start("goes")];
  await untilShared(stays, goes);
  const [owned, told] = [goes.owns() ?? [], stays.owned().length];
  await end(goes);
  await write(bench, "afterwards");
  const again = start("goes");
  await untilRead(valuesOf("afterwards", PARTITIONS * 10), stays, again);
  mustBe("the partitions of the member that went", sorted(again.owns()), sorted(owned));
  mustBe("assignments of the other member", [stays.owned().length], [told]);
  await Promise.all([stays.finish(), again.finish()]);
}

export const staticMember: Feature = {
  name: "static membership",
  what:
    "One of two static members is killed and restarted with its group.instance.id. It regains its partitions, " +
    "and the other member sees no rebalance.",
  run: (bench) =>
    comesBack(bench, {}, (member) => {
      member.program.kill();
      return member.program.end();
    }),
};

const sorted = (partitions: readonly number[] | null): number[] => (partitions ?? []).toSorted((a, b) => a - b);
