/*
 * node bench/main.ts tenants [--rounds 3] [--seconds 10] [--quota 5000000]
 * Measures a tenant's produce p99 while another tenant floods its broker, relative to its p99 alone.
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import type { AclRow } from "#contract/acls.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import { principalOf } from "#contract/users.ts";
import { passwordChanges, saltFrom } from "#contract/verifier.ts";
import { CLUSTER_FILE, readClusterFile, TOKEN_FILE, tokenIn } from "../../cli/local/cluster-file.ts";
import { requestController } from "../../cli/local/controller-client.ts";
import { describeMachine, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { openConnection } from "../../test/harness/protocol/access.ts";
import { ScramUser } from "../../test/harness/protocol/scram-login.ts";
import { root } from "../../test/harness/root.ts";
import { killStartedAtExit, makeTopic, type Running, type RunningBroker } from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import { say } from "../figures/context.ts";
import { digits } from "../report/report.ts";
import { p99Of, type Span, SteadyProducer } from "../workloads/steady-batches.ts";
import type { Flood } from "./flood.ts";

const DIRECTORY = path.join(root, ".cache", "bench", "tenants");
const PASSWORD = "password-of-a-benchmark";
const FLOOD_USERS = Array.from({ length: 20 }, (_, index) => `flood.user-${index}`);
const STEADY_USER = "steady.user";
/** Broker 0 leads every partition of both tenants. */
const REPLICAS = [0, 1, 2];

const { values: options } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "10" },
    quota: { type: "string", default: "5000000" },
  },
});
const windowMs = 1000 * Number(options.seconds);

/** Creates the user as a User resource does. It may write to the topics of its namespace. */
async function addUser(name: string): Promise<void> {
  const data = path.join(DIRECTORY, "data");
  const namespace = name.split(".")[0]!;
  const changes = passwordChanges(name, PASSWORD, saltFrom("0123456789abcdef".repeat(4)));
  const pattern = { resourceType: "TOPIC", resourceName: `${namespace}.`, patternType: "PREFIXED" } as const;
  const acl: AclRow = { ...pattern, principal: principalOf(name), host: "*", operation: "WRITE", permission: "ALLOW" };
  const user = {
    name,
    owner: { namespace, name, uid: name, deletionPolicy: "Delete" } as const,
    verifiers: Object.fromEntries(changes.map(({ mechanism, verifier }) => [mechanism, verifier])),
    acls: [acl],
    overlapMs: 0,
  };
  const { url } = readClusterFile(path.join(data, CLUSTER_FILE))!.controller;
  const controller = { url, token: tokenIn(path.join(data, TOKEN_FILE))! };
  const response = await requestController(controller, { kind: "manageUser", user, nowMs: Date.now() });
  if (response.kind === "manageUser" && response.errorCode === 0) return;
  throw new Error(`user ${name} was not created: ${JSON.stringify(response)}`);
}

async function floodedBytes({ metricsUrl }: RunningBroker): Promise<number> {
  const page = await (await fetch(metricsUrl!)).text();
  const found = /^tidemark_tenant_bytes_total\{tenant="flood",direction="produce"\} (\S+)$/m.exec(page);
  if (found === null) throw new Error("the broker does not know the tenant flood");
  return Number(found[1]);
}

/** Waits for a warm-up, in which the flood uses up its burst, and then for the measured window. */
async function nextWindow(leader: RunningBroker): Promise<Span & { readonly floodBytesPerSecond: number }> {
  await sleep(windowMs);
  const before = await floodedBytes(leader);
  const fromMs = nowMs();
  await sleep(windowMs);
  const untilMs = nowMs();
  return {
    fromMs,
    untilMs,
    floodBytesPerSecond: (1000 * ((await floodedBytes(leader)) - before)) / (untilMs - fromMs),
  };
}

/** Resolves to the ratio of the two latencies. */
async function measure({ brokers }: Running, variant: string): Promise<number> {
  const leader = brokers[0]!;
  const { host, port } = leader;
  for (const name of [STEADY_USER, ...FLOOD_USERS]) {
    await addUser(name);
    await makeTopic(leader, { name, partitions: 1, replicas: REPLICAS });
  }
  const access = { ...leader.access!, user: new ScramUser(STEADY_USER, PASSWORD) };
  const load = { topic: STEADY_USER, leader, periodMs: 4, records: 1, recordBytes: 1024 };
  const producer = new SteadyProducer(load, await openConnection({ host, port, access }));
  const alone = await nextWindow(leader);
  const workerData: Flood = { host, port, users: FLOOD_USERS, password: PASSWORD };
  const flood = new Worker(new URL("./flood.ts", import.meta.url), { workerData });
  const flooded = await nextWindow(leader);
  await flood.terminate();
  const sent = await producer.stop();
  const [aloneMs, floodedMs] = [p99Of(sent, alone), p99Of(sent, flooded)];
  const rate = `${digits(flooded.floodBytesPerSecond / 1e6)} MB/s`;
  say(`${variant}: produce p99 ${digits(aloneMs)} ms alone, ${digits(floodedMs)} ms beside a flood of ${rate}`);
  return floodedMs / aloneMs;
}

async function runRound(variant: string, limits: Tenancy["limits"]): Promise<number> {
  const tenancy: Tenancy = { namespace: "bench", adoption: [], creation: [], limits };
  const preload = new URL("./tenancy.ts", import.meta.url).href;
  const env = { NODE_OPTIONS: `--import=${preload}`, BENCH_TENANCY: JSON.stringify(tenancy) };
  const running = await tidemarkSystem.start(DIRECTORY, { hasAuthorizer: true, config: {}, env });
  try {
    return await measure(running, variant);
  } finally {
    await running.stop();
  }
}

killStartedAtExit();
say(describeMachine());
const variants = [
  { name: "with the total quota", limits: [{ totalQuotas: { producer_byte_rate: Number(options.quota) } }] },
  { name: "without a quota", limits: [] },
].map((variant) => ({ ...variant, ratios: [] as number[] }));
for (let round = 0; round < Number(options.rounds); round++) {
  for (const { name, limits, ratios } of variants) ratios.push(await runRound(name, limits));
}
for (const { name, ratios } of variants) {
  const { median, least, greatest } = summarise(ratios);
  say(`produce p99 beside a flood, ${name}: ${median.toFixed(2)} × (${least.toFixed(2)} … ${greatest.toFixed(2)})`);
}
