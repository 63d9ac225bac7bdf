import type { TopicRow } from "#contract/rows.ts";
import { ClusterClient } from "../clients/cluster-client.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import { Machine, SimulatedProcess } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** Every step of a restore must end within this time. */
const STEP_MS_MAX = 60_000;
/** For each broker. */
const STEP_EVENTS_MAX = 100_000;

/** A broken invariant, which ends a restore. Invariant 0 is liveness. */
export class RestoreViolation extends Error {
  readonly invariant: number;

  constructor(invariant: number, text: string) {
    super(text);
    this.invariant = invariant;
  }
}

/** Runs a simulated cluster in steps, each of which must end in time. */
export class DrivenCluster {
  readonly cluster: SimulatedCluster;
  /** Ends the current step. */
  protected violation: RestoreViolation | null = null;
  readonly #random: SeededRandom;
  readonly #clients = new Machine({ name: "clients", bootId: "", skewMs: 0 });
  #clientCount = 0;

  constructor(cluster: SimulatedCluster, random: SeededRandom) {
    this.cluster = cluster;
    this.#random = random;
  }

  get nowMs(): number {
    return this.cluster.scheduler.nowUs / 1000;
  }

  get topics(): TopicRow[] {
    return [...this.cluster.oracle.facts.topics.values()];
  }

  /** Runs the cluster until `why` returns null. Throws RestoreViolation. */
  until(why: () => string | null): void {
    const { scheduler, bugs, oracle } = this.cluster;
    const limitMs = this.nowMs + STEP_MS_MAX;
    const eventsMax = scheduler.executed + STEP_EVENTS_MAX * this.cluster.brokers.length;
    for (let reason = why(); reason !== null; reason = why()) {
      if (this.nowMs > limitMs || scheduler.executed > eventsMax || !scheduler.step()) {
        const { waiting, failure } = this.cluster.activeController.life?.controller.view().standing().restore ?? {};
        const status = (failure ?? waiting)?.message ?? "no failure";
        throw new RestoreViolation(0, `${reason} after ${scheduler.executed} events; the status shows ${status}`);
      }
      const [bug] = bugs;
      if (bug?.error instanceof RestoreViolation) throw bug.error;
      const stack = Error.isError(bug?.error) ? bug.error.stack : bug?.error;
      if (bug !== undefined) throw new RestoreViolation(0, `${bug.process} threw: ${String(stack)}`);
      if (oracle.misbehaviours.length > 0) throw new RestoreViolation(0, oracle.misbehaviours.join());
      if (this.violation !== null) throw this.violation;
    }
  }

  /** Runs the cluster until all brokers that still exist are registered, and all replicas are in sync. */
  untilInSync(): void {
    const { brokers, oracle } = this.cluster;
    this.until(() => {
      const { goneBrokers } = oracle.facts;
      const slot = brokers.find(({ id, life }) => !goneBrokers.has(id) && life?.broker.isRegistered !== true);
      if (slot !== undefined) return `${slot.name} is not registered`;
      const behind = oracle.facts.partitions
        .values()
        .find(({ row, isDeleted }) => !isDeleted && row !== null && row.isr.length < row.replicas.length);
      return behind === undefined ? null : `${behind.name} is not in sync`;
    });
  }

  /** Runs the cluster until a new client has done its work. `state` says what the client waits for. */
  withClient<Result>(
    { topics, state }: { topics: readonly string[]; state: () => string },
    work: (client: ClusterClient) => Promise<Result>,
  ): Result {
    const client = this.newClient(topics);
    const results: Result[] = [];
    client.process.clock.soon(() => void work(client).then((result) => results.push(result), client.process.onThrow));
    this.until(() => (results.length === 0 ? state() : null));
    client.process.end();
    return results[0] as Result;
  }

  newClient(topics: readonly string[]): ClusterClient {
    const { network, scheduler, bootstrap, oracle, bugs } = this.cluster;
    const name = `client-${this.#clientCount++}`;
    const process = new SimulatedProcess(scheduler, { name, host: network.addHost(name), machine: this.#clients });
    process.onEnd = () => network.processEnded(process);
    process.onThrow = (error) => bugs.push({ process: name, error, atMs: this.nowMs });
    const onMisbehaviour = (what: string): void => oracle.misbehaved(`${name}: ${what}`);
    const options = { process, network, bootstrap, takesHints: true, requestTimeoutMs: 3000, onMisbehaviour };
    return new ClusterClient({ ...options, random: this.#random.split(name) }, topics);
  }
}
