/* node bench/main.ts synced [PART...]: synced topics on limited volumes. bench/README.md describes the method. */
import path from "node:path";
import { Argument, Command } from "commander";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { root } from "../../test/harness/root.ts";
import { end, killStartedAtExit } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { baseCheckout } from "../against/base-checkout.ts";
import { integer, withLimitOptions } from "../capacity/options.ts";
import { messagesOf, say } from "../figures/context.ts";
import { holdMemory } from "../measurement/memory.ts";
import { digits } from "../report/report.ts";
import { BrokerVolumes, describeLimits, type VolumeLimits, walFileOf } from "../slow-disk/broker-volumes.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";
import { report } from "../tiering/bench.ts";
import { type Figures, type Part, PARTS } from "./parts.ts";

const CACHE = path.join(root, ".cache", "bench");
const CONFIG = { "log.flush.interval.messages": "1", "group.initial.rebalance.delay.ms": "0" };

interface Options extends VolumeLimits {
  readonly base?: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly pinMemory: boolean;
}

async function measureRound(part: Part, checkout: string, options: Options): Promise<Figures> {
  const directory = path.join(CACHE, `synced-${process.pid}`);
  await using brokerVolumes = new BrokerVolumes(directory, options);
  brokerVolumes.delayFsyncs();
  const volumes: SlowVolume[] = [];
  const running = await tidemarkOf(checkout).start(path.join(directory, "cluster"), {
    isPackaged: true,
    restartsBrokers: false,
    brokers: part.brokers,
    config: CONFIG,
    prepareDataDirectory: (dataDirectory) => void volumes.push(brokerVolumes.mount(dataDirectory)),
  });
  try {
    const subject = { running, volumes, windowMs: 1000 * options.seconds, isBase: checkout !== root };
    return { ...(await part.measure(subject)), "brokers with a WAL at the end": volumes.filter(walFileOf).length };
  } finally {
    // A clean shutdown would wait for the disk.
    await end(running.pids, 0);
    await running.stop({ keepsData: true });
  }
}

async function measure(name: string, checkouts: Readonly<Record<string, string>>, options: Options): Promise<void> {
  const sides = Object.entries(checkouts).map(([side, checkout]) => ({ side, checkout, rounds: [] as Figures[] }));
  for (let round = 0; round < options.rounds; round++) {
    for (const { side, checkout, rounds } of round % 2 === 0 ? sides : sides.toReversed()) {
      const figures = await measureRound(PARTS[name]!, checkout, options);
      rounds.push(figures);
      const described = Object.entries(figures).map(([figure, value]) => `${figure}: ${digits(value)}`);
      say(`${name}, ${side}: ${described.join("; ")}`);
    }
  }
  for (const figure of Object.keys(sides[0]!.rounds[0]!)) {
    for (const { side, rounds } of sides) {
      const values = rounds.map((figures) => figures[figure]!);
      report(`${name}, ${figure}`, values, side);
    }
  }
}

const command = withLimitOptions(new Command("make bench-synced"))
  .addArgument(new Argument("[parts...]", "measure only these parts").choices(Object.keys(PARTS)))
  .option("--base <commit>", "alternate with this commit (BASE)")
  .option("--rounds <count>", "measure each part this many times", integer(1, 100), 3)
  .option("--seconds <seconds>", "set the window of batches and single", integer(1, 30), 10)
  .option("--no-pin-memory", "do not pin free memory")
  .parse();
const options = command.opts<Options>();
const usage = "name a commit of this clone, as in: make bench-synced BASE=main";
const base = options.base === undefined ? {} : { there: baseCheckout(options.base, { usage }) };
killStartedAtExit();
try {
  const held = options.pinMemory ? await holdMemory(CACHE) : null;
  say(`${describeMachine()}; ${describeLimits(options)}; ${held?.says ?? "free memory is not pinned"}`);
  for (const name of command.args.length > 0 ? command.args : Object.keys(PARTS)) {
    await measure(name, { here: root, ...base }, options);
  }
  held?.release();
} catch (error) {
  console.error(`bench: ${messagesOf(error).join(": ")}`);
  process.exit(1);
}
