/*
 * node test/conformance/backup/main.ts [--disasters N]
 * A Kafka Streams application counts words exactly once while input arrives. Then the application and the cluster are
 * killed, every disk is deleted, and a new cluster is restored from the object store alone. The application continues
 * there, and its output must count each restored input exactly once.
 */
import assert from "node:assert/strict";
import path from "node:path";
import { parseArgs } from "node:util";
import { until } from "#testing/until.ts";
import { Cluster } from "../../harness/clients/cluster.ts";
import { withFolder } from "../features/folder.ts";
import { java } from "../../harness/clients/installers.ts";
import { type Command, killStarted, Program } from "../../harness/program.ts";

const INPUT = "words";
const OUTPUT = "counts";
const PARTITIONS = 3;
const WORDS = ["the", "tide", "comes", "in", "and", "goes", "out"];
const LIMIT_MS = 600_000;
/** The application commits every 200 ms, so most restore points fall into a transaction. */
const BACKUP = ["--backup", "--backup-interval", "300ms"];
const RUN_MS = 3000;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

interface Life {
  readonly cluster: Cluster;
  readonly application: Program;
}

/** For each word, the counts that the application has committed, in order. */
async function outputOf(cluster: Cluster): Promise<Map<string, number[]>> {
  const pairs = (await cluster.values(OUTPUT)).map((value) => value.split("="));
  const byWord = Map.groupBy(pairs, ([word]) => word!);
  return new Map([...byWord].map(([word, own]) => [word, own.map(([, count]) => Number(count))]));
}

/** Waits until the output is the word count of the whole input, and returns the number of input records. */
async function untilExact({ cluster, application }: Life): Promise<number> {
  const input = await cluster.values(INPUT);
  const expected = Map.groupBy(input, (word) => word);
  await until("the output counts every input", async () => {
    if (application.hasEnded) throw new Error(application.complaint());
    const output = await outputOf(cluster);
    for (const [word, counts] of output) {
      assert.ok(counts.at(-1)! <= (expected.get(word)?.length ?? 0), `"${word}" is counted more often than it occurs`);
      const ascends = counts.every((count, index) => index === 0 || count > counts[index - 1]!);
      assert.ok(ascends, `the counts of "${word}" repeat or go back: ${counts.join(" ")}`);
    }
    return [...expected].every(([word, all]) => output.get(word)?.at(-1) === all.length);
  });
  return input.length;
}

/** Writes input until the disaster, and returns the number of acknowledged records. */
async function writeUntilDisaster({ cluster, application }: Life): Promise<number> {
  let count = 0;
  for (const untilMs = Date.now() + RUN_MS * (1 + Math.random()); Date.now() < untilMs;) {
    const values = Array.from({ length: 30 }, () => WORDS[count++ % WORDS.length]!);
    await cluster.write(INPUT, { values, partitions: PARTITIONS });
  }
  cluster.crash();
  application.kill();
  await application.end();
  return count;
}

/** Each cluster is restored from the backup of the one before it. The last one only has to count. */
async function drill(command: Command, { directory, disasters }: { directory: string; disasters: number }) {
  const storeOf = (life: number): string => path.join(directory, `store-${life}`);
  for (let life = 0, before = { counted: 0, acknowledged: 0 }; life <= disasters; life++) {
    const cluster = new Cluster([]);
    process.once("exit", () => cluster.abandon());
    try {
      await cluster.start({}, [
        "--store",
        storeOf(life),
        ...BACKUP,
        ...(life > 0 ? ["--restore", storeOf(life - 1)] : []),
      ]);
      if (life === 0) for (const topic of [INPUT, OUTPUT]) await cluster.makeTopic(topic, { partitions: PARTITIONS });
      if (life === 0) await cluster.write(INPUT, { values: WORDS, partitions: PARTITIONS });
      const state = path.join(directory, `state-${life}`);
      const args = ["WordCount", cluster.bootstrap, "drill", INPUT, OUTPUT, state, "exactly_once_v2"];
      const application = new Program(command, args, LIMIT_MS);
      const counted = await untilExact({ cluster, application });
      if (life > 0) {
        assert.ok(counted > before.counted, "the restore has input that was written since the last restore");
        print(`disaster ${life}: ${counted} of ${before.acknowledged} inputs restored, each counted exactly once`);
      }
      if (life === disasters) return application.kill();
      before = { counted, acknowledged: counted + (await writeUntilDisaster({ cluster, application })) };
    } finally {
      await cluster.dispose();
    }
  }
}

const { values } = parseArgs({ options: { disasters: { type: "string", default: "3" } } });
const disasters = Number(values.disasters);
assert.ok(Number.isInteger(disasters) && disasters > 0, "--disasters takes a positive whole number");
process.once("exit", killStarted);
const installed = await java();
if (!installed.ok) throw new Error(`Kafka Streams cannot be installed: ${installed.reason}`);
await withFolder((directory) => drill(installed.command, { directory, disasters }));
print(`backup: Kafka Streams ${installed.version} continued after ${disasters} restores`);
