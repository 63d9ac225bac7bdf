import path from "node:path";
import { until } from "#testing/until.ts";
import { Program } from "../../harness/program.ts";
import type { Bench, Feature } from "./feature.ts";
import { withFolder } from "./folder.ts";
import { smokeTest } from "./streams-smoke-test.ts";

const LIMIT_MS = 300_000;
const PARTITIONS = 2;
const LINES = ["the tide comes in", "the tide goes out", "in and out goes the tide"];

/** What a word count over `times` times those lines ends at. */
function countsOf(times: number): Map<string, number> {
  const counts = new Map<string, number>();
  for (const word of LINES.flatMap((line) => line.split(" "))) counts.set(word, (counts.get(word) ?? 0) + times);
  return counts;
}

const write = ({ cluster, topic }: Bench, times: number): Promise<void> =>
  cluster.write(topic, { values: Array.from({ length: times }, () => LINES).flat(), partitions: PARTITIONS });

/** The last count of each word; the application writes `WORD=COUNT`, each word to one partition. */
async function counted({ cluster }: Bench, output: string): Promise<Map<string, number>> {
  const pairs = (await cluster.values(output)).map((value) => value.split("="));
  return new Map(pairs.map(([word, count]) => [`${word}`, Number(count)]));
}

async function untilCounted(bench: Bench, { program, output, times }: Counting): Promise<void> {
  const wanted = countsOf(times);
  await until(`every word is counted, ${times} times the lines`, async () => {
    if (program.hasEnded) throw new Error(program.complaint());
    const found = await counted(bench, output);
    return [...wanted].every(([word, count]) => found.get(word) === count);
  });
}

interface Counting {
  readonly program: Program;
  readonly output: string;
  readonly times: number;
}

async function stopped(program: Program): Promise<void> {
  program.endInput();
  await program.success();
}

async function killed(program: Program): Promise<void> {
  program.kill();
  await program.end();
}

/** How often each record counts when the application fails; see `processing.guarantee`. */
type Guarantee = "at_least_once" | "exactly_once_v2";

async function count(bench: Bench, guarantee: Guarantee): Promise<void> {
  const { cluster, command, topic, logins } = bench;
  const output = `${topic}.counts`;
  await cluster.makeTopic(topic, { partitions: PARTITIONS });
  await cluster.makeTopic(output, { partitions: PARTITIONS });
  await withFolder(async (folder) => {
    // The second life has nothing on its disk: what the first counted comes back from the changelog topic.
    for (const life of [1, 2]) {
      const state = path.join(folder, `state-${life}`);
      const settings = logins === null ? [] : [logins.user.properties];
      const args = ["WordCount", cluster.bootstrap, topic, topic, output, state, guarantee, ...settings];
      const program = new Program(command, args, LIMIT_MS);
      await write(bench, 50);
      await untilCounted(bench, { program, output, times: 50 * life });
      await (guarantee === "exactly_once_v2" ? killed(program) : stopped(program));
    }
  });
  const changelog = `${topic}-counts-changelog`;
  if ((await cluster.partitionsOf(changelog)) !== PARTITIONS) throw new Error(`${changelog} has other partitions`);
}

export const streams: readonly Feature[] = [
  {
    name: "word count",
    what:
      "An at-least-once application counts words in a state store. It is stopped, restarts with an empty disk, " +
      "and restores the store from its changelog topic. The counts are exact.",
    run: (bench) => count(bench, "at_least_once"),
  },
  {
    name: "word count (exactly once)",
    what: "The word count runs with exactly_once_v2, and the application is killed. The counts are exact.",
    run: (bench) => count(bench, "exactly_once_v2"),
  },
  smokeTest,
];
