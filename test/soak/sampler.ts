import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import path from "node:path";
import { json, text } from "node:stream/consumers";
import { promisify } from "node:util";
import { openFilesOf, residentBytes } from "../harness/measurement/machine.ts";

/** Values by name. A missing value is 0. The name of a size ends in "bytes"; see `toleranceOf` in growth.ts. */
export type Measures = Record<string, number>;

/** Names each measure `OWNER: MEASURE`. */
export const ownedBy = (owner: string, measures: Measures): Measures =>
  Object.fromEntries(Object.entries(measures).map(([name, value]) => [`${owner}: ${name}`, value]));

function add(measures: Measures, name: string, value: number): void {
  measures[name] = (measures[name] ?? 0) + value;
}

function askAgent(socketPath: string, route: "/census" | "/snapshot"): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get({ socketPath, path: route, agent: false }, resolve).once("error", reject);
  });
}

const censusAt = async (socketPath: string): Promise<Measures> =>
  (await json(await askAgent(socketPath, "/census"))) as Measures;

/** Measures Node processes that were started with `env`. */
export class Sampler {
  readonly env: Readonly<Record<string, string>>;
  readonly #sockets: string;

  constructor(directory: string) {
    this.#sockets = path.join(directory, "sockets");
    mkdirSync(this.#sockets, { recursive: true });
    const agent = JSON.stringify(path.join(import.meta.dirname, "agent.ts"));
    this.env = { NODE_OPTIONS: `--import=${agent}`, TIDEMARK_SOAK_SOCKETS: this.#sockets };
  }

  /** Blocks each thread of the process for up to a second of CPU time. Worker threads are added up. */
  async process(pid: number): Promise<Measures> {
    const measures = await censusAt(path.join(this.#sockets, `${pid}-0`));
    const workers = readdirSync(this.#sockets).filter((name) => new RegExp(`^${pid}-[1-9]\\d*$`).test(name));
    for (const socket of workers) {
      // An idle worker can exit at any time.
      const census = await censusAt(path.join(this.#sockets, socket)).catch((): Measures => ({}));
      for (const [name, value] of Object.entries(census)) add(measures, `workers: ${name}`, value);
    }
    return { ...measures, "resident bytes": residentBytes(pid), "file descriptors": openFilesOf(pid) };
  }

  /** The main thread's heap by retainer. Blocks it for seconds. The newest snapshot stays beside the socket. */
  async retainers(pid: number): Promise<Measures> {
    const file = await text(await askAgent(path.join(this.#sockets, `${pid}-0`), "/snapshot"));
    // In another process, so that the clients and simulated brokers of other subjects keep running.
    const program = path.join(import.meta.dirname, "retainers-main.ts");
    const { stdout } = await promisify(execFile)(process.execPath, [program, file], { maxBuffer: Infinity });
    const sizes = Object.entries(JSON.parse(stdout) as Measures);
    return Object.fromEntries(sizes.map(([retainer, bytes]) => [`${retainer} retained bytes`, bytes]));
  }
}

/** The number of series of each metric in a Prometheus scrape. */
export function seriesOf(scrape: string): Measures {
  const measures: Measures = {};
  for (const [metric] of scrape.matchAll(/^\w+/gm)) add(measures, `${metric} series`, 1);
  return measures;
}

/** Counts the files and directories below `directory`, and their bytes, by the kind of their relative path. */
export function filesOf(directory: string, kindOf: (file: string) => string = () => "stored"): Measures {
  const measures: Measures = {};
  const visit = (file: string): void => {
    try {
      const stats = statSync(path.join(directory, file));
      add(measures, `${kindOf(file)} files`, 1);
      if (!stats.isDirectory()) return add(measures, `${kindOf(file)} bytes`, stats.size);
      for (const name of readdirSync(path.join(directory, file))) visit(path.join(file, name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  };
  readdirSync(directory).forEach(visit);
  return measures;
}
