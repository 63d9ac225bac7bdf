import { until } from "#testing/until.ts";
import type { Driven } from "../../harness/clients/driver.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Feature } from "./feature.ts";

const ACKS = 20;

/** Returns the longest time between two acknowledgements, from before `fault` until the producer has recovered. */
async function writeGapMs(stream: Driven, fault: () => Promise<unknown>): Promise<number> {
  let [wanted, gapMs] = [Number.POSITIVE_INFINITY, 0];
  let last = { acked: stream.acked(), atMs: performance.now() };
  const recovered = stream.until("the producer continues with another leader", () => {
    const now = { acked: stream.acked(), atMs: performance.now() };
    if (now.acked > last.acked) [gapMs, last] = [Math.max(gapMs, now.atMs - last.atMs), now];
    return now.acked >= wanted;
  });
  await Promise.all([recovered, fault().then(() => (wanted = stream.acked() + ACKS))]);
  return gapMs;
}

const leaderKilled = (options: { name: string; idempotent: boolean; what: string }): Feature => ({
  name: options.name,
  what: options.what,
  async run({ client, cluster, driver, topic }) {
    await cluster.makeTopic(topic, { partitions: 1 });
    const stream = driver.start("stream", { idempotent: options.idempotent });
    await stream.until("records are acknowledged", () => stream.acked() >= ACKS);
    const gapMs = await writeGapMs(stream, () => cluster.killLeader(topic));
    process.stdout.write(`        ${client.name}, ${options.name}: write gap of ${Math.round(gapMs)} ms\n`);
    await stream.finish();
    const values = await cluster.values(topic);
    const wanted = Array.from({ length: stream.acked() }, (_, n) => `${n}`);
    const kept = options.idempotent ? values : values.filter((value, n) => values.indexOf(value) === n);
    mustBe("what is there", kept, wanted);
    await until("the killed broker is back", () => cluster.isWhole(topic));
  },
});

export const leaderKills: readonly Feature[] = [
  leaderKilled({
    name: "leader killed",
    idempotent: true,
    what: "The leader is killed while an idempotent producer writes. Acknowledged records are stored once, in order.",
  }),
  leaderKilled({
    name: "leader killed (no idempotence)",
    idempotent: false,
    what: "The leader is killed while a producer without idempotence writes. No acknowledged record is lost.",
  }),
];
