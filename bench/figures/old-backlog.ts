/* Backlogs whose checksums Tidemark verifies again (docs/adr/0020). A read renews that, so each is read only once. */
import { globSync } from "node:fs";
import { cpuSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import { alternateTimes } from "../measurement/rounds.ts";
import { fill, readAll } from "../workloads/backlog.ts";
import { type Context, folderOf, type OnRound, type Pair, say } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";

/** The cached backlogs of all rounds must fit into memory. */
const RECORDS_MAX = 500_000;
const KINDS = { cached: "from the page cache", evicted: "from disk" } as const;
type Kind = keyof typeof KINDS;

const topicsOf = (kind: Kind, { extent }: Context): string[] =>
  Array.from({ length: extent.runs }, (_, round) => `old-${kind}-${round}`);

/** Removes a topic's segments from the guest's page cache. A hypervisor may still have them. */
async function evict({ system }: Pair, topic: string): Promise<void> {
  const files = globSync(`${folderOf(system)}/**/${topic}-*/*.log`);
  if (files.length === 0) throw new Error(`${system.name} has no segment of ${topic}`);
  for (const file of files) {
    await run("sync", [file]);
    const { status, output } = await run("dd", [`if=${file}`, "iflag=nocache", "count=0"]);
    if (status !== 0) throw new Error(`cannot evict ${file} from the page cache: ${output}`);
  }
}

async function fillAll(context: Context, pair: Pair): Promise<void> {
  const leader = pair.running.brokers[0] as RunningBroker;
  const evicted = topicsOf("evicted", context);
  for (const topic of [...evicted, ...topicsOf("cached", context)]) {
    await makeTopic(leader, { name: topic, partitions: 1, replicas: [leader.id] });
    await fill(leader, { topic, records: Math.min(context.extent.backlogRecords, RECORDS_MAX) });
    if (evicted.includes(topic)) await evict(pair, topic);
  }
}

async function readEach(context: Context, pairs: readonly Pair[], kind: Kind, seen: OnRound): Promise<void> {
  const unread = new Map(pairs.map((pair) => [pair, topicsOf(kind, context)]));
  await alternateTimes(context.extent.runs, pairs, async (pair) => {
    const topic = unread.get(pair)!.shift()!;
    const leader = pair.running.brokers[0] as RunningBroker;
    if (kind === "evicted") await evict(pair, topic);
    const before = cpuSeconds([leader.pid]);
    const megabytes = (await readAll(leader, topic)) / 1e6 / (cpuSeconds([leader.pid]) - before);
    say(`${pair.system.name}: read ${Math.round(megabytes)} MB of an old backlog ${KINDS[kind]} per CPU-second`);
    seen(pair, megabytes);
  });
}

/**
 * The backlogs age while `meanwhile` runs; the brokers must be warm on fetches when it ends. Then each backlog is read,
 * and `seen` gets the megabytes per leader CPU-second.
 */
export function withOldBacklogs<T>(
  context: Context,
  pairs: readonly Pair[],
  seen: Readonly<Record<Kind, OnRound>>,
  meanwhile: () => Promise<T>,
): Promise<T> {
  return deletingAfterAll(pairs, [...topicsOf("cached", context), ...topicsOf("evicted", context)], async () => {
    for (const pair of pairs) await fillAll(context, pair);
    const oldAtMs = nowMs() + context.extent.oldBacklogMs;
    const result = await meanwhile();
    await sleep(Math.max(0, oldAtMs - nowMs()));
    await readEach(context, pairs, "cached", seen.cached);
    await readEach(context, pairs, "evicted", seen.evicted);
    return result;
  });
}
