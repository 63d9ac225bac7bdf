import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import { type Context, type Figures, note, row, say, withSystem } from "./context.ts";
import { deletingAfter, promptDeletion } from "./topics.ts";
import { repeating, warmUp } from "./turns.ts";

const load = { partitions: 1000, members: 100, rate: 1000 };

let topics = 0;

/** How long records wait while a member joins a large group of KIP-848. */
export async function joinFigures(context: Context): Promise<Row[]> {
  const { systems, extent } = context;
  const { joins } = context.client;
  if (joins === null) return [];
  const [all, untouched]: [Figures, Figures] = [{}, {}];
  for (const system of systems) {
    const measured = await withSystem(system, { config: promptDeletion }, async (running) => {
      const pair = { system, running };
      // The client names its group after the topic, and leaves its members behind, so each client gets a new topic.
      const join = (count: number) => {
        const topic = `join-${++topics}`;
        return deletingAfter(pair, [topic], async () => {
          await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: load.partitions });
          return await joins(running, { ...load, topic, joins: count });
        });
      };
      await warmUp(
        context,
        [pair],
        "a member joins a consumer group",
        repeating(async () => (await join(2)).length),
      );
      return await join(extent.runs + 1);
    });
    // The first join warms up the client.
    for (const { allMs, untouchedMs } of measured.slice(1)) {
      say(`${system.name}: during a join a record waited ${allMs} ms, ${untouchedMs} ms at members that lost nothing`);
      note(all, system.name, allMs);
      note(untouched, system.name, untouchedMs);
    }
  }
  const about = { group: "Consumer groups", unit: "ms", better: "less" } as const;
  const partitions = load.partitions.toLocaleString("en-US");
  const group = `${load.members} consumers (\`consumer\` protocol), ${partitions} partitions`;
  const figure = `${group}: longest record delay while a member joins`;
  return [
    row(all, { ...about, figure }),
    row(untouched, { ...about, figure: `${figure}, at members that keep their partitions` }),
  ];
}
