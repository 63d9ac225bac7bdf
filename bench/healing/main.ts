/*
 * node bench/main.ts healing [--rounds 3] [--megabytes 300] [--unpaced] [--port 0]
 * Measures produce p99 while the controller re-creates a dead broker's replicas, relative to p99 before the failure.
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { describeMachine, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import { digits } from "../report/report.ts";
import {
  killStartedAtExit,
  makeTopic,
  type Running,
  signal,
  until,
  withConnection,
} from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import { fill } from "../workloads/backlog.ts";
import { p99Of, SteadyProducer } from "../workloads/steady-batches.ts";

const DIRECTORY = path.join(root, ".cache", "bench", "healing");
const WARM_UP_MS = 5000;
const BASELINE_MS = 6000;
const REASSIGN_AFTER_MS = 1000;
const POLL_MS = 100;
/** Broker 2 is killed. Brokers 0 and 1 then each copy one of these topics to broker 3. */
const BACKLOGS = [
  { name: "backlog-0", replicas: [0, 1, 2] },
  { name: "backlog-1", replicas: [1, 0, 2] },
];
const [DEAD, SPARE] = [2, 3];
/** Every measured request needs both sources and the target of the copies. */
const STEADY = { name: "steady", partitions: 1, replicas: [0, 1, SPARE] };
/** A configured throttle turns pacing off, and this one is never reached. */
const UNPACED = { "leader.replication.throttled.rate": "1000000000000" };

const { values: options } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    megabytes: { type: "string", default: "300" },
    unpaced: { type: "boolean", default: false },
    port: { type: "string", default: "0" },
  },
});

const untilHealed = ({ brokers }: Running): Promise<void> =>
  withConnection(brokers[1]!, async (connection) => {
    for (const { name } of BACKLOGS) {
      await until(
        `the healing of ${name}`,
        async () => {
          await sleep(POLL_MS);
          // The dead replica is removed after the new one is synced to disk, so the sync is measured too.
          return (await metadata(connection, name)).partitions[0]?.replicas.includes(DEAD) === false || undefined;
        },
        { limitMs: 120_000 },
      );
    }
  });

/** Resolves to the ratio of the two latencies. */
async function measure(running: Running): Promise<number> {
  const { brokers } = running;
  const records = (1000 * Number(options.megabytes)) / BACKLOGS.length;
  let copiedBytes = 0;
  for (const { name, replicas } of BACKLOGS) {
    await makeTopic(brokers[0]!, { name, partitions: 1, replicas });
    copiedBytes += await fill(brokers[replicas[0]!]!, { topic: name, records, recordsPerBatch: 60 });
  }
  await makeTopic(brokers[0]!, STEADY);
  await writeToEach(running, STEADY.name);
  const load = { topic: STEADY.name, leader: brokers[0]!, periodMs: 4, records: 10, recordBytes: 1024 };
  const producer = new SteadyProducer(load);
  await sleep(WARM_UP_MS + BASELINE_MS);
  const killedMs = nowMs();
  signal(brokers[DEAD]!.pid, "SIGKILL");
  await untilHealed(running);
  const healing = { fromMs: killedMs + REASSIGN_AFTER_MS, untilMs: nowMs() };
  const sent = await producer.stop();
  const beforeMs = p99Of(sent, { fromMs: killedMs - BASELINE_MS, untilMs: killedMs });
  const duringMs = p99Of(sent, healing);
  const copy = `${digits(copiedBytes / 1e6)} MB in ${digits((healing.untilMs - healing.fromMs) / 1000)} s`;
  say(`produce p99: ${digits(beforeMs)} ms before, ${digits(duringMs)} ms while healing ${copy}`);
  return duringMs / beforeMs;
}

killStartedAtExit();
say(describeMachine());
const config = { "replica.reassign.after.ms": `${REASSIGN_AFTER_MS}`, ...(options.unpaced ? UNPACED : {}) };
const cluster = { brokers: 4, restartsBrokers: false, config, flags: ["--port", options.port] };
const ratios: number[] = [];
for (let round = 0; round < Number(options.rounds); round++) {
  const running = await tidemarkSystem.start(DIRECTORY, cluster);
  try {
    ratios.push(await measure(running));
  } finally {
    await running.stop();
  }
}
const { median, least, greatest } = summarise(ratios);
say(`produce p99 during healing: ${median.toFixed(2)} × (${least.toFixed(2)} … ${greatest.toFixed(2)})`);
