import { deleteTopic } from "../../test/harness/protocol/requests.ts";
import { end, makeTopic, type Running, withConnection } from "../../test/harness/systems/system.ts";
import { Driver, PARTITIONS } from "./driver.ts";
import { type ClientName, driverProgram } from "./driver-build.ts";
import type { SystemName } from "./result.ts";

/** Bounds a long run. Smaller segments would roll on all partitions at once in many rounds. */
const RETENTION = { "segment.bytes": `${48 * 2 ** 20}`, "retention.bytes": `${4 * 2 ** 20}` };

interface Session {
  readonly client: ClientName;
  readonly topic: string;
  readonly driver: Driver;
}

/** A running cluster, with one client and its topic at a time. */
export class Cluster {
  readonly system: SystemName;
  readonly running: Running;
  #session: Session | undefined;
  #topics = 0;

  constructor(system: SystemName, running: Running) {
    this.system = system;
    this.running = running;
  }

  get brokers(): number {
    return this.running.brokers.length;
  }

  get driver(): Driver {
    return this.#session!.driver;
  }

  /** Includes the client. */
  get pids(): number[] {
    return [...this.running.pids, ...(this.#session === undefined ? [] : [this.driver.pid])];
  }

  /** Replaces another client, and deletes that client's topic. Resolves to false if `client` was connected already. */
  async connect(client: ClientName): Promise<boolean> {
    const [previous, broker] = [this.#session, this.running.brokers[0]!];
    if (previous?.client === client) return false;
    if (previous !== undefined) {
      previous.driver[Symbol.dispose]();
      await withConnection(broker, (connection) => deleteTopic(connection, previous.topic));
    }
    const topic = `capacity-${++this.#topics}`;
    await makeTopic(broker, { name: topic, partitions: PARTITIONS, replicas: this.brokers, config: RETENTION });
    this.#session = { client, topic, driver: new Driver(await driverProgram(client), this.running, topic) };
    // This round writes to every partition, and ends only after both groups have joined.
    await this.driver.round({ rate: 2000, durationMs: 200 });
    return true;
  }

  async stop(): Promise<void> {
    this.#session?.driver[Symbol.dispose]();
    // A clean shutdown would sync records that are deleted next.
    await end(this.running.pids, 0);
    await this.running.stop();
  }
}
