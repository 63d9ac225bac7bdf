import { isDeepStrictEqual } from "node:util";
import { Kafka, logLevel } from "kafkajs";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { isAlive } from "../../cli/local/process-table.ts";
import { Lane, patientProducer } from "../harness/clients/lane.ts";
import { withAdmin } from "../harness/clients/with-admin.ts";
import { LiveSite } from "../harness/live-site.ts";

/*
 * Processes are killed, frozen and started again while idempotent clients write; afterwards everything acknowledged
 * is there exactly once and in order. A plain program: one line a case, exit code 1 when one fails.
 */

const CASES = 8;
const TOPIC = "written";
const LANES = [0, 1, 2];
const ACKS_PER_CASE = 30;

const site = new LiveSite();
let failed = 0;
let passed = 0;

const leaderOf = (partition: number): Promise<number> => site.leaderOf(TOPIC, partition);

const isWhole = async (): Promise<boolean> =>
  (await site.status()).partitions.length === LANES.length && (await site.isWhole());

async function isReadBack(lane: Lane): Promise<boolean> {
  const args = ["consume", TOPIC, "--data", site.folder, "--partition", String(lane.partition)];
  return isDeepStrictEqual(await site.run(args).lines(), lane.written);
}

async function advanced(lanes: readonly Lane[]): Promise<void> {
  const from = lanes.map(({ acked }) => acked);
  const fault = (): string | undefined => lanes.find((lane) => lane.fault !== "")?.fault;
  const isOn = (): boolean => lanes.every(({ acked }, at) => acked >= (from[at] ?? 0) + ACKS_PER_CASE);
  await until("every producer goes on", () => fault() !== undefined || isOn());
  if (fault() !== undefined) throw new Error(`a producer gave up: ${fault()}`);
}

function report(name: string, fault: string | null): void {
  if (fault === null) passed++;
  else failed++;
  process.stdout.write(fault === null ? `ok      ${name}\n` : `FAILED  ${name}: ${fault}\n`);
}

async function check(lanes: readonly Lane[], name: string, act: () => Promise<void>): Promise<void> {
  try {
    await advanced(lanes);
    await act();
    await advanced(lanes);
    await until("every replica is in sync", isWhole);
    report(name, null);
  } catch (error) {
    report(name, String(error));
  }
}

async function startWriting(): Promise<Lane[]> {
  const kafka = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  await withAdmin(kafka, (admin) =>
    admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: LANES.length, replicationFactor: 3 }] }),
  );
  await until("the topic is whole", isWhole);
  const { bootstrap } = site.clusterFile();
  const lanes = LANES.map((partition) => new Lane(patientProducer(bootstrap), { topic: TOPIC, partition }));
  for (const lane of lanes) await lane.start();
  return lanes;
}

async function freezeLeader(): Promise<void> {
  const frozen = await leaderOf(2);
  const pid = site.pidOf(frozen);
  process.kill(pid, "SIGSTOP");
  try {
    await until("another leads", async () => (await leaderOf(2)) !== frozen);
  } finally {
    process.kill(pid, "SIGCONT");
  }
}

async function killEverything(supervisor: Run): Promise<void> {
  const pids = site.pids();
  supervisor.process.kill("SIGKILL");
  await supervisor.exit();
  for (const pid of pids) process.kill(pid, "SIGKILL");
  await until("all are gone", () => !pids.some((pid) => isAlive(pid)));
  // Without --port: the addresses that the clients know.
  await site.run(["up", "--data", site.folder]).ready();
}

async function main(): Promise<void> {
  const supervisor = site.up();
  // Broken off, it leaves no process behind; the supervisor ends its own.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
  process.once("exit", () => supervisor.process.kill("SIGTERM"));
  await supervisor.ready();
  // The frozen broker is demoted when it returns, and rejoins the ISR after its probation.
  await site.json("configs", "set", "--broker", "all", "broker.demotion.probation.ms=1000");
  const lanes = await startWriting();
  await check(lanes, "a leader is killed", async () => site.killBroker(await leaderOf(0)));
  await check(lanes, "the controller is killed", async () => site.signal("controller", "SIGKILL"));
  await check(lanes, "controller and leader are killed together", async () => {
    const leader = site.pidOf(await leaderOf(1));
    for (const pid of [site.pidOf("controller"), leader]) process.kill(pid, "SIGKILL");
  });
  await check(lanes, "a leader is frozen until another leads, then goes on", freezeLeader);
  await check(lanes, "everything is killed at once and started again", () => killEverything(supervisor));
  for (const lane of lanes) await lane.stop();
  for (const lane of lanes) {
    const name = `partition ${lane.partition}: ${lane.acked} acknowledged, each read back once and in order`;
    const isSound = lane.acked > 0 && lane.fault === "" && (await isReadBack(lane));
    report(name, isSound ? null : `what was read back differs ${lane.fault}`);
  }
}

try {
  await main();
} catch (error) {
  report("the run itself", String(error));
} finally {
  await site.dispose();
}
process.stdout.write(`failover: ${passed} passed, ${failed} failed\n`);
process.exit(failed === 0 && passed === CASES ? 0 : 1);
