/* Measures the startup and idle memory of the container, beside a one-node Kafka. bench/README.md has the method. */
import { readFileSync, symlinkSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { ENGINE, engine } from "../harness/docker/client.ts";
import { outputOf } from "../harness/docker/command.ts";
import { withEngine } from "../harness/docker/harness.ts";
import { describeMachine, nowMs, sleep } from "../harness/measurement/machine.ts";
import { summarise } from "../harness/measurement/statistics.ts";
import { root } from "../harness/root.ts";
import { requiredJars } from "../harness/systems/jars.ts";
import { kafkaSystem } from "../harness/systems/kafka-system.ts";
import { untilUsable } from "../harness/systems/system.ts";

const IMAGE = "localhost/tidemark:bench";
const USAGE = "usage: node bench/main.ts container [--rounds 3] [--idle-seconds 5]";
const AIMS = { startMs: 1500, timesSooner: 5, memoryMb: 150 };

const FIGURES = {
  startMs: "first record after the start, ms",
  withSetupMs: "first record, including the setup, ms",
  pssMb: "idle memory, PSS, MB",
  anonymousMb: "idle memory, anonymous, MB",
} as const;
type Round = Readonly<Record<keyof typeof FIGURES, number>>;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function settings(): { rounds: number; idleMs: number } {
  const options = {
    rounds: { type: "string", default: "3" },
    "idle-seconds": { type: "string", default: "5" },
  } as const;
  const { values } = parseArgs({ options, strict: false });
  const [rounds, idleMs] = [Number(values.rounds), Number(values["idle-seconds"]) * 1000];
  if (Object.keys(values).every((name) => name in options) && rounds >= 1 && idleMs >= 0) return { rounds, idleMs };
  print(USAGE);
  process.exit("help" in values ? 0 : 2);
}

/** PSS divides a shared page among its processes, so the sum counts Node's executable once. */
function memoryOf(pids: readonly number[]): Pick<Round, "pssMb" | "anonymousMb"> {
  const rollups = pids.map((pid) => readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"));
  const totalMb = (field: RegExp): number =>
    rollups.reduce((sum, text) => sum + (Number(field.exec(text)?.[1]) * 1024) / 1e6, 0);
  return { pssMb: totalMb(/^Pss: +(\d+)/m), anonymousMb: totalMb(/^Pss_Anon: +(\d+)/m) };
}

async function containerRound(idleMs: number): Promise<Round> {
  const setupAtMs = nowMs();
  const container = await engine("create", "--no-healthcheck", "--publish", "9092:9092", IMAGE);
  // `init` sets up the storage, the network and the namespaces. Docker does all that as part of `start`.
  if (ENGINE === "podman") await engine("init", container);
  const startAtMs = nowMs();
  await engine("start", container);
  const pid = Number(await engine("inspect", "--format", "{{.State.Pid}}", container));
  await untilUsable({ host: "127.0.0.1", port: 9092 }, [pid], 1);
  const times = { startMs: nowMs() - startAtMs, withSetupMs: nowMs() - setupAtMs };
  await sleep(idleMs);
  const pids = await outputOf(["pgrep", "--ns", `${pid}`, "--nslist", "pid"]);
  const memory = memoryOf(pids.split("\n").map(Number));
  await engine("rm", "--force", "--volumes", container);
  return { ...times, ...memory };
}

async function kafkaRound(directory: string, idleMs: number): Promise<Round> {
  const setupAtMs = nowMs();
  const kafka = await kafkaSystem(path.join(directory, "jars")).start(path.join(directory, "kafka"), { isAlone: true });
  const times = { startMs: kafka.startMs, withSetupMs: nowMs() - setupAtMs };
  await sleep(idleMs);
  const memory = memoryOf(kafka.pids);
  await kafka.stop();
  return { ...times, ...memory };
}

function report({ tidemark, kafka }: Record<"tidemark" | "kafka", readonly Round[]>): void {
  const median = (of: readonly Round[], figure: keyof Round): number =>
    summarise(of.map((round) => round[figure])).median;
  print(`${describeMachine()}\n\n| median (each round) | Tidemark's container | Apache Kafka |\n|---|--:|--:|`);
  for (const figure of Object.keys(FIGURES) as (keyof Round)[]) {
    const cell = (of: readonly Round[]): string =>
      `${median(of, figure).toFixed(0)} (${of.map((round) => round[figure].toFixed(0)).join(", ")})`;
    print(`| ${FIGURES[figure]} | ${cell(tidemark)} | ${cell(kafka)} |`);
  }
  const verdict = (isMet: boolean): string => (isMet ? "met" : "missed");
  const timesSooner = median(kafka, "startMs") / median(tidemark, "startMs");
  print(`\nKafka takes ${timesSooner.toFixed(1)} times as long to the first record. Aims:`);
  print(`first record within ${AIMS.startMs} ms of the start: ${verdict(median(tidemark, "startMs") <= AIMS.startMs)}`);
  print(`${AIMS.timesSooner} times sooner than Kafka: ${verdict(timesSooner >= AIMS.timesSooner)}`);
  print(`PSS under ${AIMS.memoryMb} MB: ${verdict(median(tidemark, "pssMb") < AIMS.memoryMb)}`);
}

const { rounds, idleMs } = settings();
await withEngine({
  needsOwnEngine: true,
  async prepare(directory) {
    symlinkSync(await requiredJars(), path.join(directory, "jars"));
    print(
      await outputOf([
        process.execPath,
        path.join(root, "tools/image/build.ts"),
        path.join(directory, "image.tar"),
        IMAGE,
      ]),
    );
  },
  async run(directory) {
    await engine("load", "--input", path.join(directory, "image.tar"));
    // Otherwise the first round's fsync calls would wait for the image's dirty pages.
    await outputOf(["sync", "--file-system", directory]);
    const tidemark: Round[] = [];
    const kafka: Round[] = [];
    while (tidemark.length < rounds) {
      tidemark.push(await containerRound(idleMs));
      kafka.push(await kafkaRound(directory, idleMs));
    }
    report({ tidemark, kafka });
  },
});
