/*
 * node bench/main.ts disk [SCENARIO...]
 * Measures tail latency on a slow disk, and what blocks the event loop. bench/README.md describes the method.
 */
import path from "node:path";
import { Argument, Command, Option } from "commander";
import { UNSYNCED } from "#contract/sync-default.ts";
import { root } from "../../test/harness/root.ts";
import { baseCheckout } from "../against/base-checkout.ts";
import { say } from "../figures/context.ts";
import { describeBlocked } from "../measurement/blocked-threads.ts";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { digits } from "../report/report.ts";
import { end, killStartedAtExit } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { report } from "../tiering/bench.ts";
import { positive } from "../tiering/run-parts.ts";
import { Cleaner } from "./cleaner.ts";
import { DISK_BYTES_PER_SECOND, type Outcome, runScenario, type Scenario, SCENARIOS } from "./scenarios.ts";
import { FILE_SYSTEMS, type FileSystem, SlowVolume } from "./slow-volume.ts";

const DIRECTORY = path.join(root, ".cache", "bench", "slow-disk");

const FIGURES: Readonly<Record<string, (outcome: Outcome) => number>> = {
  "produce p99": ({ produceP99Ms }) => produceP99Ms,
  "Metadata p99": ({ metadataP99Ms }) => metadataP99Ms,
  "event loop blocked": ({ blocked }) => blocked.totalMs,
  "thread pool blocked": ({ blocked }) => blocked.poolMs,
};

interface Options {
  readonly base?: string;
  readonly fileSystem: FileSystem;
  readonly rounds: number;
  readonly seconds: number;
  readonly pin: boolean;
}

interface Side {
  readonly title: string;
  readonly checkout: string;
  readonly outcomes: Outcome[];
}

async function measureRound(side: Side, scenario: Scenario, { fileSystem, seconds }: Options): Promise<void> {
  await using cleaner = new Cleaner();
  const volume = new SlowVolume(path.join(DIRECTORY, `${process.pid}`), cleaner);
  volume.mount(fileSystem);
  const bytesPerSecond = volume.limitRate(DISK_BYTES_PER_SECOND);
  if (scenario.dirtyBytesMax !== undefined) volume.limitDirtyPages(scenario.dirtyBytesMax);
  // The scenarios measure writes that the page cache has deferred. `make bench-synced` measures the others.
  const start = { isPackaged: true, restartsBrokers: false, config: { ...UNSYNCED, ...scenario.config } };
  const running = await tidemarkOf(side.checkout).start(path.join(volume.mountPoint, "cluster"), start);
  try {
    const outcome = await runScenario(running, scenario, seconds * 1000);
    side.outcomes.push(outcome);
    const p99 = `produce p99 ${digits(outcome.produceP99Ms)} ms, Metadata p99 ${digits(outcome.metadataP99Ms)} ms`;
    say(`${side.title}: disk ${digits(bytesPerSecond / 1e6)} MB/s, ${p99}\n${describeBlocked(outcome.blocked)}`);
  } finally {
    // A clean shutdown would wait for the disk.
    await end(running.pids, 0);
    await running.stop({ keepsData: true });
  }
}

async function measure(name: string, checkouts: Record<string, string>, options: Options): Promise<void> {
  const sides = Object.entries(checkouts).map(
    ([side, checkout]): Side => ({ title: `${name}, ${side}`, checkout, outcomes: [] }),
  );
  for (let round = 0; round < options.rounds; round++) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      await measureRound(side, SCENARIOS[name as keyof typeof SCENARIOS], options);
    }
  }
  for (const [figure, valueOf] of Object.entries(FIGURES)) {
    for (const { title, outcomes } of sides) report(`${title}: ${figure}`, outcomes.map(valueOf), "ms");
  }
}

const command = new Command("make bench-disk")
  .addArgument(new Argument("[scenarios...]", "measure only these scenarios").choices(Object.keys(SCENARIOS)))
  .option("--base <commit>", "alternate with this commit (BASE)")
  .addOption(
    new Option("--file-system <type>", "create this file system").choices(Object.keys(FILE_SYSTEMS)).default("ext4"),
  )
  .option("--rounds <count>", "measure each scenario this many times", positive, 3)
  .option("--seconds <seconds>", "run each round this long", positive, 10)
  .option("--no-pin", "do not pin free memory")
  .parse();
const options = command.opts<Options>();
if (process.platform !== "linux" || process.getuid?.() !== 0) {
  command.error("this benchmark mounts an image file; run it as root on Linux", { exitCode: 2 });
}
const usage = "name a commit of this clone, as in: make bench-disk BASE=main";
const base = options.base === undefined ? {} : { there: baseCheckout(options.base, { usage }) };
killStartedAtExit();
const held = options.pin ? await holdMemory(DIRECTORY) : null;
say(`${describeMachine()}; ${options.fileSystem}; ${held?.says ?? "free memory is not pinned"}`);
try {
  for (const name of command.args.length > 0 ? command.args : Object.keys(SCENARIOS)) {
    await measure(name, { ...base, here: root }, options);
  }
} finally {
  held?.release();
}
