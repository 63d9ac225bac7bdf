import { ProcessFiles } from "#adapters/process-files.ts";
import { silent } from "#base/logging.ts";
import type { Connection } from "../protocol/connection.ts";
import { Crowd } from "../workloads/crowd.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../measurement/machine.ts";
import { type Pace, steadily } from "../workloads/pace.ts";
import type { Row } from "../report/report.ts";
import { recordBatch } from "../protocol/requests.ts";
import { percentile } from "../measurement/statistics.ts";
import { produceSurely, type RunningBroker, type System } from "../systems/system.ts";
import { type Context, withSystem } from "./context.ts";
import { type About, Series } from "./series.ts";
import { memoryOfIdleClients } from "./tls.ts";
import { repeating, warmUp } from "./turns.ts";

const [FEW, MANY, MOST] = [10, 10_000, 50_000];
const COUNTS = [FEW, 100, 1000, MANY];
const BUSY_PART = 10;
const PROBE_MS = 2000;
const BUSY: Pace = { rate: 2000, windowMs: 5000 };

const series = (title: string): Series => new Series("connections", title);
const about = (figure: string, unit: string): About => ({ group: "Many connections", figure, unit, better: "less" });
const rising = (values: number[]): number[] => values.sort((one, other) => one - other);

/** Milliseconds until a record is acknowledged. */
async function timedRecord(connection: Connection): Promise<number> {
  const batch = recordBatch({ count: 1, valueBytes: 100, timestampMs: Date.now() });
  const startMs = nowMs();
  await produceSurely(connection, { topic: "usable", partition: 0, batch });
  return nowMs() - startMs;
}

/** The median of records that the first connection sends one at a time. */
async function probe({ connections }: Crowd, windowMs: number): Promise<number> {
  const times: number[] = [];
  for (const endMs = nowMs() + windowMs; nowMs() < endMs; ) times.push(await timedRecord(connections[0]!));
  return percentile(rising(times), 0.5);
}

/** A part of the connections sends records by turns, at a steady rate. Resolves to their times, rising. */
async function keepBusy({ connections }: Crowd): Promise<number[]> {
  return rising(await steadily(BUSY, (index) => timedRecord(connections[(index * BUSY_PART) % connections.length]!)));
}

class ConnectionCosts {
  /** As many as the limit of open files allows, which the brokers have from this process. */
  readonly #most = Math.min(MOST, Math.floor(new ProcessFiles(silent).connectionsMax / 1000) * 1000);
  readonly #memory = series("Memory with idle connections");
  readonly #added = series("Memory added");
  readonly #latency = series("Produce p50 latency with idle connections");
  readonly #busyCost = series("CPU time per request, 10 % of connections busy");
  readonly #busyLatency = series("Produce p99 latency, 10 % of connections busy");

  async measure(context: Context, system: System): Promise<void> {
    if (this.#most < MANY) throw new Error("the open file limit is too low: raise `ulimit -Hn` to 65536");
    await withSystem(system, { isAlone: true }, async (running) => {
      const broker = running.brokers[0] as RunningBroker;
      const crowd = new Crowd(broker);
      await this.#idle(system, broker, crowd);
      const round = repeating(async () => (await keepBusy(crowd)).length);
      // Brokers close connections that are idle for ten minutes, and a warm-up can take longer.
      await crowd.resize(0);
      await crowd.resize(FEW + 1);
      await warmUp(context, [{ system, running }], "single-record requests to one broker", round);
      await this.#busy(system, broker, crowd);
    });
  }

  /** Before any load, whose garbage the connections would take the place of. */
  async #idle(system: System, { pid }: RunningBroker, crowd: Crowd): Promise<void> {
    const megabytes = (): number => residentBytes(pid) / 1e6;
    const before = megabytes();
    for (const count of COUNTS) {
      await crowd.resize(count);
      this.#memory.note({ system, count }, megabytes());
    }
    this.#added.note({ system, count: MANY }, megabytes() - before);
    await crowd.resize(this.#most);
    this.#added.note({ system, count: MOST }, ((megabytes() - before) * MOST) / this.#most);
  }

  async #busy(system: System, { pid }: RunningBroker, crowd: Crowd): Promise<void> {
    await crowd.resize(MANY);
    await keepBusy(crowd);
    for (const count of COUNTS.toReversed()) {
      await crowd.resize(count);
      // The broker has to close its side.
      await sleep(PROBE_MS);
      this.#latency.note({ system, count }, await probe(crowd, PROBE_MS));
      const before = cpuSeconds([pid]);
      const times = await keepBusy(crowd);
      this.#busyCost.note({ system, count }, ((cpuSeconds([pid]) - before) / times.length) * 1e6);
      this.#busyLatency.note({ system, count }, percentile(times, 0.99));
    }
  }

  rows(): Row[] {
    const scaled = this.#most === MOST ? "" : `, extrapolated from ${this.#most.toLocaleString("en-US")}`;
    return [
      ...this.#memory.plotted(MANY, about("memory of a broker with 10,000 idle connections, cold", "MB")),
      this.#added.at(MANY, about("memory added by 10,000 idle connections, cold", "MB")),
      this.#added.at(MOST, about(`memory added by 50,000 idle connections${scaled}, cold`, "MB")),
      ...this.#latency.plotted(MANY, about("produce p50 latency with 10,000 idle connections", "ms")),
      this.#latency.share(
        { count: MANY, base: FEW },
        about("produce p50 latency with 10,000 idle connections, relative to 10", "%"),
      ),
      ...this.#busyCost.plotted(MANY, about("CPU time per request with 10,000 connections, 10 % busy", "µs")),
      ...this.#busyLatency.plotted(MANY, about("produce p99 latency with 10,000 connections, 10 % busy", "ms")),
    ];
  }
}

export async function idleTlsConnectionsRow({ systems }: Context): Promise<Row> {
  const memory = series("Memory with idle TLS connections");
  for (const system of systems) {
    await withSystem(system, { isAlone: true, hasTls: true }, async ({ brokers }) => {
      memory.note({ system, count: MANY }, await memoryOfIdleClients(brokers[0] as RunningBroker, MANY));
    });
  }
  return memory.at(MANY, about("memory of a broker with 10,000 idle TLS connections, cold", "MB"));
}

/** What connections cost one broker, idle and busy. */
export async function connectionFigures(context: Context): Promise<Row[]> {
  const costs = new ConnectionCosts();
  for (const system of context.systems) await costs.measure(context, system);
  return [...costs.rows(), await idleTlsConnectionsRow(context)];
}
