import { execFileSync } from "node:child_process";
import type { Admin } from "kafkajs";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { Run } from "#testing/tidemark.ts";
import { untilWith } from "#testing/until.ts";
import { mustBe } from "../harness/must-be.ts";
import { HTTP_PORT, type IslandCluster } from "../harness/systems/island-system.ts";
import { partitionFor } from "../../broker/groups/coordinator.ts";
import { Driver } from "../harness/clients/driver.ts";
import type { Command } from "../harness/program.ts";

export interface Scene {
  readonly cluster: IslandCluster;
  readonly admin: Admin;
  readonly clients: readonly { readonly name: string; readonly command: Command }[];
}

/** Leads every topic, coordinates every group, and is the clients' only bootstrap server. */
const LEADER = 0;
const FOLLOWERS = [1, 2] as const;
/** The driver's verb `pace` sends this many records in a second. */
const RATE = 50;
/** Longer than the detection of a stall, like the clients' default delivery timeouts. */
const STALL_TIMEOUT_S = 8;

/** Shorter than the five minutes after which clients refresh their metadata anyway. */
const until = untilWith({ limitMs: 60_000 });

const addressOf = ({ brokers }: IslandCluster, id: number): string => `${brokers[id]!.host}:${brokers[id]!.port}`;

async function metricOf({ islands }: IslandCluster, name: string): Promise<number> {
  const page = await (await fetch(`http://${islands.address(LEADER)}:${HTTP_PORT}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(page)![1]);
}

const valuesOf = (cluster: IslandCluster, topic: string): Promise<string[]> =>
  new Run(["consume", topic, "--bootstrap", addressOf(cluster, FOLLOWERS[0])]).lines();

/** Creates a topic for each client, with the client's name. */
async function driversOf({ cluster, admin, clients }: Scene): Promise<{ name: string; driver: Driver }[]> {
  const replicaAssignment = [{ partition: 0, replicas: [LEADER, ...FOLLOWERS] }];
  await admin.createTopics({ topics: clients.map(({ name }) => ({ topic: name, replicaAssignment })) });
  const where = { bootstrap: addressOf(cluster, LEADER), logins: null };
  return clients.map(({ name, command }) => ({ name, driver: new Driver(command, { ...where, topic: name }) }));
}

async function groupAtLeader(admin: Admin, prefix: string): Promise<string> {
  // The first lookup of a coordinator creates its topic.
  await admin.describeGroups([prefix]);
  const { partitions } = (await admin.fetchTopicMetadata({ topics: [OFFSETS_TOPIC] })).topics[0]!;
  const led = partitions.filter(({ leader }) => leader === LEADER).map(({ partitionId }) => partitionId);
  const groups = Array.from({ length: 100 }, (_, number) => `${prefix}-${number}`);
  return groups.find((group) => led.includes(partitionFor(group, partitions.length)))!;
}

/** The controller and a follower freeze. Producers time out again and again, but the logs must not grow. */
async function stall(scene: Scene): Promise<string[]> {
  const { cluster } = scene;
  const drivers = await driversOf(scene);
  const producers = drivers.map(({ driver }) =>
    driver.start("pace", { acks: "all", timeoutMs: STALL_TIMEOUT_S * 1000 }),
  );
  const untilMore = (outcome: "acked" | "failed", count: number): Promise<unknown> => {
    const targets = producers.map((producer) => producer[outcome]() + count);
    return until(`${count} more records are ${outcome}`, () =>
      producers.every((one, at) => one[outcome]() >= targets[at]!),
    );
  };
  await untilMore("acked", RATE);
  const frozen = [cluster.brokers[FOLLOWERS[1]]!.pid, (await cluster.controllerPid())!];
  for (const pid of frozen) process.kill(pid, "SIGSTOP");
  try {
    await until(
      "the partitions stall",
      async () => (await metricOf(cluster, "tidemark_stalled_partitions")) === drivers.length,
    );
    const uncommitted = await metricOf(cluster, "tidemark_uncommitted_records");
    await untilMore("failed", 2 * STALL_TIMEOUT_S * RATE);
    mustBe("uncommitted records", [await metricOf(cluster, "tidemark_uncommitted_records")], [uncommitted]);
    mustBe("suspended partitions", [await metricOf(cluster, "tidemark_suspended_partitions")], [0]);
  } finally {
    for (const pid of frozen) process.kill(pid, "SIGCONT");
  }
  await untilMore("acked", RATE);
  const results = drivers.map(async ({ name }, at) => {
    const producer = await producers[at]!.finish();
    const values = await valuesOf(cluster, name);
    const stored = new Set(values);
    mustBe(
      `${name}: lost records`,
      producer.values().filter((value) => !stored.has(value)),
      [],
    );
    return `${name} resumed; ${producer.failed()} records timed out, ${values.length - stored.size} duplicates`;
  });
  return await Promise.all(results);
}

/** The leader loses the controller and `cutPeers`. Its acks=1 producers and its group members must leave it. */
async function leave(scene: Scene, cutPeers: readonly number[]): Promise<string[]> {
  const { cluster, admin } = scene;
  const starting = (await driversOf(scene)).map(async ({ name, driver }) => {
    const member = driver.start("member", { group: await groupAtLeader(admin, name) });
    const producer = driver.start("pace", { acks: "1", timeoutMs: 120_000 });
    await member.until("the member reads", () => member.values().length >= RATE);
    return { name, member, producer };
  });
  const clients = await Promise.all(starting);
  const rule = ["-A", "INPUT", "-p", "tcp", "--sport", new URL(cluster.controllerAt.url).port, "-j", "DROP"];
  execFileSync(...cluster.islands.command(LEADER, "iptables", rule));
  for (const to of cutPeers) cluster.islands.cutLink({ from: LEADER, to });
  const cutAtMs = performance.now();
  await until("the leader suspends", async () => (await metricOf(cluster, "tidemark_suspended_partitions")) > 0);
  const results = clients.map(async ({ name, member, producer }) => {
    // The driver may not have printed the old leader's last acknowledgements yet.
    const first = producer.acked() + RATE / 2;
    await until(`${name} writes and reads at the new leader`, () =>
      member.values().some((value) => Number(value) > first),
    );
    const seconds = ((performance.now() - cutAtMs) / 1000).toFixed(1);
    await until(`${name} continues`, () => producer.acked() > first + RATE);
    // The member commits its offsets before it exits, for which it needs the new coordinator.
    await Promise.all([producer.finish(), member.finish()]);
    const stored = new Set(await valuesOf(cluster, name));
    const lost = producer
      .values()
      .slice(first)
      .filter((value) => !stored.has(value));
    mustBe(`${name}: records lost after the suspension`, lost, []);
    return `${name} used the new leader after ${seconds} s, and committed at the new coordinator`;
  });
  return await Promise.all(results);
}

/** Each returns one line for each client, or throws. */
export const SCENARIOS: Readonly<Record<string, (scene: Scene) => Promise<string[]>>> = {
  stalled: stall,
  deposed: (scene) => leave(scene, []),
  isolated: (scene) => leave(scene, FOLLOWERS),
};
