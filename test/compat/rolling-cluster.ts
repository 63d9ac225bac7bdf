import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { NODE_FLAGS } from "#contract/node-flags.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { Run } from "#testing/tidemark.ts";
import { until, WaitError } from "#testing/until.ts";
import { isAlive } from "../../cli/local/process-table.ts";
import { killIfUsing } from "../../cli/up/testing/site.ts";
import type { ClusterFile } from "../../cli/local/cluster-file.ts";
import { controllerStatus, incarnationAt } from "../../cli/local/controller-client.ts";
import { controllerOf } from "../../cli/client/running.ts";
import { credentialsIn, renewTls, tlsFolderOf } from "../../cli/local/tls-files.ts";
import { customResource } from "../harness/custom-resource.ts";
import { root } from "../harness/root.ts";
import { clientAt } from "./group-member.ts";

const START_MS_MAX = 180_000;
const LAST_LINES_MAX = 10;
/** Log lines of one of today's processes that has found damage. */
const DAMAGE = new RegExp(
  "damaged|unreadable|truncated during recovery|partitions are missing|storage error|" +
    "cannot be (opened|read)|cannot (load|open a partition|read (a log|some|the stored))",
  "i",
);

/** A cluster that the released command started, whose processes are replaced by today's one after the other. */
export class RollingCluster {
  readonly folder = mkdtempSync(path.join(tmpdir(), "tidemark-roll-"));
  /** What today's processes have logged of damage. */
  readonly damageLines: string[] = [];
  /** The processes of `replace` that exited without being stopped, each with its last output. */
  readonly exits: string[] = [];
  /** The demoted brokers, whose replicas `replace` does not wait for. */
  readonly demoted = new Set<number>();
  readonly #released: string;
  readonly #speaksTls: boolean;
  readonly #children = new Map<"controller" | number, ChildProcess>();
  /** The pids that `replace` has sent a signal to. */
  readonly #stopped = new Set<number | undefined>();
  #started: ClusterFile | null = null;
  #supervisor: ChildProcess | null = null;

  /** @param speaksTls  today's processes have certificates for each other, as on Kubernetes. */
  constructor(released: string, { speaksTls = false } = {}) {
    this.#released = released;
    this.#speaksTls = speaksTls;
  }

  /** The supervisor ends once all are up: it would start again what it had. Its processes go on. */
  async start(config: Readonly<Record<string, string>>, { hasStore = false, hasRegistry = false } = {}): Promise<void> {
    const args = ["up", "--data", this.folder, "--port", "0"];
    if (hasStore) args.push("--store", `${this.folder}.store`, "--backup", "--backup-interval", "1s");
    if (hasRegistry) args.push("--schemas", "--http-port", "0");
    if (Object.keys(config).length > 0) {
      const file = `${this.folder}.yaml`;
      writeFileSync(file, JSON.stringify(customResource("Cluster", { name: "roll" }, { replicas: 3, config })));
      args.push("-f", file);
    }
    const node = path.join(this.#released, "node_modules/.bin/node");
    const command = { file: node, args: [path.join(this.#released, "cli/main.ts")] };
    const up = new Run(args, { command, cwd: this.#released });
    this.#supervisor = up.process;
    try {
      await up.ready(START_MS_MAX);
    } finally {
      this.#started = this.#clusterFile();
      up.process.kill("SIGKILL");
    }
  }

  #clusterFile(): ClusterFile {
    return JSON.parse(readFileSync(path.join(this.folder, "cluster.json"), "utf8")) as ClusterFile;
  }

  get #file(): ClusterFile {
    if (this.#started === null) throw new Error("the cluster was not started");
    return this.#started;
  }

  get bootstrap(): string {
    return this.#file.bootstrap;
  }

  /** The URL of the HTTP API and the schema registry, by broker id. Empty if the cluster has neither. */
  get apiUrls(): string[] {
    return this.#file.brokers.flatMap(({ api }) => api ?? []);
  }

  /** Null while the controller does not answer. */
  async status(): Promise<ControllerStatus | null> {
    const at = { ...controllerOf(this.folder), credentials: null };
    const credentials = credentialsIn(this.#certificates);
    const secret = credentials === null ? null : await controllerStatus({ ...at, credentials });
    return secret ?? controllerStatus(at);
  }

  /** Not the `tls` folder of `tidemark up`: with that the clients' ports would need TLS as well. */
  get #certificates(): string {
    return path.join(this.folder, "certificates");
  }

  /** The options file of a process. With TLS, today's processes get another one that names their certificate. */
  async #optionsOf(name: string, by: "today's" | "the released"): Promise<string> {
    const file = path.join(this.folder, "run", `${name}.json`);
    if (!this.#speaksTls || by !== "today's") return file;
    await renewTls(this.#certificates, "roll");
    const options = JSON.parse(readFileSync(file, "utf8")) as object;
    const other = path.join(this.#certificates, `${name}.json`);
    writeFileSync(other, JSON.stringify({ ...options, tlsFolder: tlsFolderOf(this.#certificates) }));
    return other;
  }

  async isWhole(): Promise<boolean> {
    return (await this.#problems()).length === 0;
  }

  async #problems(): Promise<string[]> {
    const now = await this.status();
    if (now?.condition !== "active") return [`the controller is ${now?.condition ?? "not responding"}`];
    const degraded = now.partitions.filter(
      ({ leader, isr, replicas }) => leader < 0 || replicas.some((id) => !isr.includes(id) && !this.demoted.has(id)),
    );
    return [...now.brokers.filter(({ isFenced }) => isFenced), ...degraded].map((one) => JSON.stringify(one));
  }

  /** Today's `tidemark up` takes over the released processes as they run; then it ends like the one before. */
  async adopt(): Promise<void> {
    const pidsOf = ({ controller, brokers }: ClusterFile) => [controller, ...brokers].map(({ pid }) => pid);
    const up = new Run(["up", "--data", this.folder]);
    this.#supervisor = up.process;
    await up.ready();
    up.process.kill("SIGKILL");
    await up.exit();
    const [before, after] = [pidsOf(this.#file), pidsOf(this.#clusterFile())];
    if (!isDeepStrictEqual(before, after)) throw new Error(`\`tidemark up\` started anew what ran: ${up.err}`);
  }

  /** Stops a process with `signal`, and starts one of the other code with the very options that it had. */
  async replace(
    who: "controller" | number,
    by: "today's" | "the released",
    signal: NodeJS.Signals = "SIGTERM",
  ): Promise<void> {
    const entry = who === "controller" ? this.#file.controller : this.#file.brokers[who];
    const pid = this.#children.get(who)?.pid ?? entry?.pid;
    assert.ok(typeof pid === "number", `${who} is not running`);
    this.#stopped.add(pid);
    if (isAlive(pid)) process.kill(pid, signal);
    await until(`${who} has stopped`, () => !isAlive(pid));
    const name = typeof who === "number" ? `${by} broker ${who}` : `${by} ${who}`;
    const [program, options] = who === "controller" ? ["controller/main.ts", who] : ["broker/main.ts", `broker-${who}`];
    const file = path.join(by === "today's" ? root : this.#released, program);
    const args = [...NODE_FLAGS, file, await this.#optionsOf(options, by)];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    let lastLines: string[] = [];
    createInterface({ input: child.stdout }).on("line", (line) => {
      lastLines = [...lastLines, line].slice(-LAST_LINES_MAX);
      if (by === "today's" && DAMAGE.test(line)) this.damageLines.push(`${name}: ${line}`);
    });
    let fault = "";
    let hasEnded = false;
    child.stderr.on("data", (chunk: Buffer) => (fault += chunk.toString()));
    // Its last words may come after it has exited.
    child.once("close", (code, exitSignal) => {
      hasEnded = true;
      if (this.#stopped.has(child.pid)) return;
      this.exits.push([`${name} exited with ${exitSignal ?? code}`, ...lastLines, fault].join("\n"));
    });
    this.#children.set(who, child);
    await until(`${name} is in service`, async () => {
      if (hasEnded) throw new Error(`${name} ended: ${fault}`);
      return (who === "controller" || (await this.#isRegistered(who))) && this.isWhole();
    }).catch(async (cause: unknown) => {
      if (!(cause instanceof WaitError)) throw cause;
      const problems = (await this.#problems()).slice(0, LAST_LINES_MAX);
      throw new Error([cause.message, ...problems, `the last output of ${name}:`, ...lastLines].join("\n"), { cause });
    });
  }

  async #isRegistered(broker: number): Promise<boolean> {
    const incarnation = await incarnationAt(this.#file.brokers[broker]?.http ?? "", 1000);
    const known = (await this.status())?.brokers.find(({ id }) => id === broker);
    return incarnation !== null && known?.incarnation === incarnation;
  }

  /** The features that each broker tells clients of. */
  toldFeatures(): Promise<string[][]> {
    const software = { clientSoftwareName: "roll", clientSoftwareVersion: "1" };
    const asked = this.bootstrap.split(",").map(async (address) => {
      const [host = "", port] = address.split(":");
      const client = clientAt(host, Number(port));
      const { finalizedFeatures } = await client.request(apiVersions, 4, software);
      client.stream.destroy();
      return finalizedFeatures.map(({ name }) => name);
    });
    return Promise.all(asked);
  }

  /** What today's command prints of it. */
  told(...args: string[]): Promise<string> {
    return new Run([...args, "--bootstrap", this.bootstrap]).success();
  }

  /** Ends every process of it. */
  dispose(): void {
    this.#supervisor?.kill("SIGKILL");
    for (const child of this.#children.values()) child.kill("SIGKILL");
    // Broken off during the start, too, the file names what runs.
    const isThere = existsSync(path.join(this.folder, "cluster.json"));
    const { controller, brokers } =
      this.#started ?? (isThere ? this.#clusterFile() : { controller: null, brokers: [] });
    for (const pid of [controller?.pid, ...brokers.map((broker) => broker.pid)]) {
      if (typeof pid === "number") killIfUsing(this.folder, pid);
    }
    rmSync(`${this.folder}.yaml`, { force: true });
    for (const directory of [this.folder, `${this.folder}.store`])
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
