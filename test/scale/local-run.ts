import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { httpNetwork } from "#adapters/http-network.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { tokensOf } from "#adapters/token-match.ts";
import { brokerId } from "#base/ids.ts";
import { NODE_FLAGS } from "#contract/node-flags.ts";
import { cpuSeconds, residentBytes } from "../harness/measurement/machine.ts";
import { until } from "../harness/kubernetes/shell.ts";
import { buildOperator, HOST } from "../harness/played-cluster/operator-process.ts";
import { PlayedBroker } from "../harness/played-cluster/played-broker.ts";
import { createTopics } from "../harness/played-cluster/played-topics.ts";
import { root } from "../harness/root.ts";
import type { Figure } from "./runs.ts";
import { SharedImage } from "../harness/played-cluster/shared-image.ts";

const BROKERS = 100;
const SHAPE = { topics: 10_000, partitionsEach: 10 };
const WAIT = { stepMs: 20, limitMs: 180_000 };

/** The controller or a broker, started as `tidemark up` does it. */
class LocalProcess {
  readonly dataFolder: string;
  readonly #program: string;
  readonly #options: object;
  #child: ChildProcess | null = null;

  constructor(name: "controller" | "broker", folder: string, options: object) {
    this.dataFolder = path.join(folder, name);
    this.#program = path.join(folder, `app/dist/${name}-main.js`);
    const tokenFile = path.join(folder, "token");
    this.#options = { dataFolder: this.dataFolder, clusterId: "", tokenFile, logLevel: "error", ...options };
    process.once("exit", () => this.#child?.kill("SIGKILL"));
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** @returns milliseconds until `isReady`. */
  async start(isReady: () => boolean | Promise<boolean>, more: object = {}): Promise<number> {
    const file = `${this.dataFolder}.json`;
    writeFileSync(file, JSON.stringify({ ...this.#options, ...more }));
    const startMs = performance.now();
    this.#child = spawn(process.execPath, [...NODE_FLAGS, this.#program, file], { stdio: ["ignore", 2, 2] });
    await until(`${path.basename(this.dataFolder)} is ready`, isReady, WAIT);
    return performance.now() - startMs;
  }

  async kill(): Promise<void> {
    if (this.#child?.kill("SIGKILL") === true) await once(this.#child, "exit");
  }
}

interface Site {
  readonly controller: LocalProcess;
  readonly broker: LocalProcess;
  readonly isServing: () => Promise<boolean>;
  readonly played: readonly PlayedBroker[];
  readonly metadata: SharedImage;
}

async function* measure({ controller, broker, isServing, played, metadata }: Site): AsyncIterable<Figure> {
  const figure = (what: string, unit: string, value: number): Figure => {
    return { figure: `100,000 partitions, metadata in files: ${what}`, unit, values: [value] };
  };
  const areBack = (epochBefore: number) => () =>
    played.every(({ isRegistered, version }) => isRegistered && (version?.controllerEpoch ?? 0) > epochBefore);
  for (const one of played) await one.start();
  await controller.start(areBack(0));
  await createTopics(played[0]!, SHAPE);
  yield figure("startup of a new broker without replicas", "ms", await broker.start(isServing));
  const usedSeconds = cpuSeconds([broker.pid]);
  await played[1]!.stop();
  await played[1]!.start();
  await until("the broker is back", areBack(0), WAIT);
  yield figure("broker CPU time during another broker's restart", "ms", (cpuSeconds([broker.pid]) - usedSeconds) * 1e3);
  await broker.kill();
  yield figure("broker startup after kill -9", "ms", await broker.start(isServing));
  yield figure("broker memory", "MB", residentBytes(broker.pid) / 1e6);
  await controller.kill();
  yield figure(
    "controller startup after kill -9, until all brokers have registered",
    "ms",
    await controller.start(areBack(1)),
  );
  await controller.kill();
  rmSync(controller.dataFolder, { recursive: true });
  // Only the real broker has the metadata now.
  for (const one of played) one.version = null;
  const isLed = (): boolean => areBack(2)() && metadata.isLed(SHAPE.topics);
  const recoveryMs = await controller.start(isLed, { recover: true });
  yield figure("recovery of lost metadata, until all partitions have leaders", "ms", recoveryMs);
}

/** The controller of `tidemark up` with played brokers, and one real broker that holds the metadata of them all. */
export async function performLocally(onFigure: (figure: Figure) => void): Promise<void> {
  mkdirSync(path.join(root, ".cache/scale"), { recursive: true });
  const folder = mkdtempSync(path.join(root, ".cache/scale/local-"));
  await buildOperator({ root, folder });
  const token = nodeRandom.id();
  writeFileSync(path.join(folder, "token"), token, { mode: 0o600 });
  const [port = 0, brokerPort = 0] = await freePorts(HOST, 2);
  const at = (number: number) => ({ host: HOST, port: number });
  const controller = new LocalProcess("controller", folder, { http: at(port) });
  const places = { controller: at(port), kafka: at(0), http: at(brokerPort) };
  const broker = new LocalProcess("broker", folder, { brokerId: BROKERS, ...places });
  const metadata = new SharedImage(() => {});
  const network = httpNetwork(tokensOf(() => [token]));
  const stage = { host: HOST, network, metadata, startTls: undefined, service: () => at(port) };
  const played = Array.from({ length: BROKERS }, (_, id) => new PlayedBroker(brokerId(id), stage));
  const isServing = async (): Promise<boolean> => (await fetch(`http://${HOST}:${brokerPort}/readyz`)).ok;
  try {
    for await (const figure of measure({ controller, broker, isServing, played, metadata })) onFigure(figure);
  } finally {
    await Promise.all([controller.kill(), broker.kill(), ...played.map((one) => one.die())]);
    rmSync(folder, { recursive: true });
  }
}
