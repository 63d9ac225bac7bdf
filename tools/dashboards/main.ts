/*
 * Every panel of the dashboards of brokers, asked of a real Prometheus that scrapes a real cluster of this machine:
 * `node tools/dashboards/main.ts`. A panel without a series fails it. Panels and alerts about the operator need
 * Kubernetes: the end-to-end tests there ask the same questions of theirs.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Run } from "#testing/tidemark.ts";
import { readRules } from "../rules/rule-file.ts";
import { runPrometheus } from "../run-prometheus.ts";
import { dashboards } from "./all.ts";
import { type Evaluated, evaluateDashboards, evaluateRules } from "./evaluate.ts";

const LIMIT_MS = 180_000;
const LOOK_MS = 500;
const folder = mkdtempSync(path.join(tmpdir(), "tidemark-panels-"));
const children: ChildProcess[] = [];
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const pause = (delayMs: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, delayMs));

/** Metrics without series in this cluster: it has no operator, TLS, OAuth or ACLs, and no failures. */
const ABSENT =
  "authorization|controller|certificate|oauth|operator|watch|cluster_(?:protection|roll|backup|newer_backup)";
/** Metrics that have series only during a fault. */
const FAULTS =
  /\btidemark_(?:stalled_resources|broker_demoted|share_waiting_dead_letters|group_lag_unknown_partitions)\b/;
const elsewhere = new RegExp(`^(?:tidemark_(?:${ABSENT})_|leader_election_|controller_runtime_|workqueue_)`);
const beforeOurs = /^[^]*?\b(?=tidemark_(?:authorization|controller|certificate|oauth)_)/;

const tidemark = (...args: readonly string[]): Run => {
  const run = new Run(args);
  children.push(run.process);
  return run;
};

async function startCluster(): Promise<string> {
  const data = path.join(folder, "data");
  const store = ["--store", path.join(folder, "store"), "--backup"];
  const http = ["--http-port", "0", "--schemas"];
  await tidemark("up", "--data", data, ...store, "--brokers", "3", "--port", "0", ...http).ready();
  return data;
}

/** Mirrors a topic of a second cluster, so that the mirror's metrics have series. */
async function startMirror(data: string): Promise<void> {
  const source = path.join(folder, "source");
  await tidemark("up", "--data", source, "--brokers", "1", "--port", "0").ready();
  await tidemark("topics", "create", "mirrored", "--data", source).exit();
  tidemark("mirror", "run", "--data", data, "--from", clusterOf(source).bootstrap);
}

/** Writes records, reads them, and asks for what is not there, so that there is an error to count. */
async function use(data: string): Promise<void> {
  const producer = tidemark("produce", "panels", "--data", data);
  producer.process.stdin?.end(Array.from({ length: 500 }, (_, index) => `record ${index}\n`).join(""));
  await producer.exit();
  await tidemark("consume", "panels", "--data", data, "--count", "500").exit();
  await tidemark("consume", "panels", "--data", data, "--group", "panels", "--count", "100").exit();
  await tidemark("consume", "nothing-of-that-name", "--data", data).exit();
  for (const { api } of clusterOf(data).brokers) {
    const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
    const body = JSON.stringify({ records: [{ value: "over HTTP" }] });
    await (await fetch(`${api}/topics/panels`, { method: "POST", headers, body })).text();
    await (await fetch(`${api}/topics/panels/records?limit=10`)).text();
    await (await fetch(`${api}/schemas/ids/1`)).text();
  }
}

interface Running {
  readonly bootstrap: string;
  readonly brokers: readonly { readonly id: number; readonly http: string; readonly api: string }[];
}

const clusterOf = (data: string): Running =>
  JSON.parse(readFileSync(path.join(data, "cluster.json"), "utf8")) as Running;

/** Brokers scraped as the chart's PodMonitor has them: with namespace, pod and the Cluster's name. */
async function startPrometheus(data: string): Promise<string> {
  const { brokers } = clusterOf(data);
  const targets = brokers.map(({ id, http }) => ({
    targets: [http.replace(/^https?:\/\//, "")],
    labels: { namespace: "here", tidemark_cluster: "local", pod: `local-broker-${id}` },
  }));
  const configuration = {
    global: { scrape_interval: "1s" },
    scrape_configs: [{ job_name: "tidemark-brokers", static_configs: targets }],
  };
  const { child, address } = await runPrometheus(folder, configuration);
  children.push(child);
  return address;
}

async function asked(prometheus: string): Promise<readonly Evaluated[]> {
  const chosen = { namespace: "here", cluster: "local", pod: ".*", topic: ".*" };
  const ofBrokers = [dashboards["cluster"], dashboards["topic"], dashboards["broker"]];
  const panels = await evaluateDashboards(
    prometheus,
    ofBrokers.flatMap((dashboard) => dashboard ?? []),
    chosen,
  );
  return [...panels, ...(await evaluateRules(prometheus, readRules()))];
}

/** This panel falls back to the brokers' metrics when there is no operator. */
const BROKERS_ALIVE = "Tidemark: cluster: Brokers alive";

const mayBeEmpty = (query: string): boolean => FAULTS.test(query) || elsewhere.test(query.replace(beforeOurs, ""));

const isEmpty = ({ where, series, query }: Evaluated): boolean =>
  series === null || (series === 0 && (where === BROKERS_ALIVE || !mayBeEmpty(query)));

async function main(): Promise<boolean> {
  const data = await startCluster();
  await startMirror(data);
  const prometheus = await startPrometheus(data);
  const tiered = ["--config", "remote.storage.enable=true"];
  await tidemark("topics", "create", "panels", ...tiered, "--data", data).exit();
  // Less than `use` writes at once: the producer is told to wait.
  const quota = ["--client-id", "tidemark-produce", "producer_byte_rate=700"];
  await tidemark("quotas", "set", ...quota, "--data", data).exit();
  const startMs = Date.now();
  let all: readonly Evaluated[] = [];
  let empty: readonly Evaluated[] = [];
  do {
    await use(data);
    await pause(LOOK_MS);
    all = await asked(prometheus).catch(() => []);
    empty = all.filter(isEmpty);
  } while ((all.length === 0 || empty.length > 0) && Date.now() - startMs < LIMIT_MS);
  for (const { where, query, error } of empty) print(`✗ ${where}: ${error === "" ? "no series" : error}: ${query}`);
  const answered = all.filter(({ series }) => (series ?? 0) > 0).length;
  print(`panels: ${all.length} queries run, ${answered} with series, ${empty.length} unexpectedly empty`);
  return all.length > 0 && empty.length === 0;
}

// Broken off, it leaves no process behind; the cluster ends its own.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
process.on("exit", () => children.forEach((child) => child.kill("SIGTERM")));
let isWell = false;
try {
  isWell = await main();
} finally {
  const running = children.filter((child) => child.exitCode === null && child.signalCode === null);
  await Promise.all(running.map((child) => (child.kill("SIGTERM"), once(child, "exit"))));
  rmSync(folder, { recursive: true, force: true });
}
process.exit(isWell ? 0 : 1);
