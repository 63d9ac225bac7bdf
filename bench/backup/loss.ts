import { say } from "../figures/context.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { leadersOf, recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { recordBatch } from "../../test/harness/protocol/requests.ts";
import { digits } from "../report/report.ts";
import { makeTopic, produceSurely, type Running, signal, withConnection } from "../../test/harness/systems/system.ts";
import { report, STORE_DELAY_MS, withCluster, withStore } from "../tiering/bench.ts";
import { BATCH_RECORDS, RECORD_BYTES } from "../tiering/history.ts";
import { ageSecondsOf, type Sizes } from "./backed-up.ts";

const TOPIC = "orders";
/** About 10 MB/s. */
const PERIOD_MS = 12;
const SAMPLE_MS = 100;

interface Disaster {
  /** When each batch was acknowledged. */
  readonly ackedMs: readonly number[];
  readonly killedMs: number;
  readonly worstAgeSeconds: number;
}

/** Produces for `durationMs`, and then kills every process. */
async function disaster(running: Running, durationMs: number): Promise<Disaster> {
  await makeTopic(running.brokers[0]!, { name: TOPIC, partitions: 1 });
  const [leader] = await leadersOf(running, TOPIC);
  const batch = recordBatch({ count: BATCH_RECORDS, valueBytes: RECORD_BYTES, timestampMs: Date.now() });
  const ackedMs: number[] = [];
  const untilMs = nowMs() + durationMs;
  let worstAgeSeconds = 0;
  const produced = withConnection(leader!, async (connection) => {
    for (; nowMs() < untilMs; await sleep(PERIOD_MS)) {
      await produceSurely(connection, { topic: TOPIC, partition: 0, batch });
      ackedMs.push(nowMs());
    }
  });
  for (; nowMs() < untilMs - SAMPLE_MS; await sleep(SAMPLE_MS)) {
    worstAgeSeconds = Math.max(worstAgeSeconds, await ageSecondsOf(running));
  }
  await produced;
  const killedMs = nowMs();
  for (const pid of running.pids) signal(pid, "SIGKILL");
  return { ackedMs, killedMs, worstAgeSeconds };
}

async function round(flags: readonly string[], durationMs: number): Promise<{ lostSeconds: number; worst: number }> {
  let result = { lostSeconds: 0, worst: 0 };
  await withStore(STORE_DELAY_MS, async ({ url }) => {
    let seen!: Disaster;
    await withCluster({ store: url, restartsBrokers: false, flags: ["--backup", ...flags] }, async (running) => {
      seen = await disaster(running, durationMs);
    });
    await withCluster({ flags: ["--restore", url] }, async (restored) => {
      const firstLostMs = seen.ackedMs[(await recordsIn(restored, TOPIC)) / BATCH_RECORDS] ?? seen.killedMs;
      result = { lostSeconds: (seen.killedMs - firstLostMs) / 1000, worst: seen.worstAgeSeconds };
    });
  });
  return result;
}

/** The rounds end at different moments of the interval between restore points. */
export async function measureLoss({ rounds, windowMs }: Sizes): Promise<void> {
  const settings = [
    { name: "by default", flags: [], intervalMs: 5000 },
    { name: "with --backup-interval 1s", flags: ["--backup-interval", "1s"], intervalMs: 1000 },
  ];
  for (const { name, flags, intervalMs } of settings) {
    const [lost, worstAges]: [number[], number[]] = [[], []];
    for (let index = 0; index < rounds; index++) {
      const { lostSeconds, worst } = await round(flags, windowMs + (intervalMs * index) / rounds);
      say(`${name}: lost ${digits(lostSeconds)} s; the age was at most ${digits(worst)} s`);
      lost.push(lostSeconds);
      worstAges.push(worst);
    }
    report(`data lost ${name}`, lost, "s");
    report(`highest age ${name}`, worstAges, "s");
  }
}
