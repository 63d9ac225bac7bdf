import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, type LeaderEpoch, partitionKey } from "#base/ids.ts";
import type { LogEnds, PartitionName } from "#contract/control.ts";
import { type LossResult, pendingCheckOf } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import type { Event } from "../machine/events.ts";
import { hasLeader, isAlive, partitionOf, partitionsWhere, type State } from "../machine/state.ts";

const TICK_MS = 500;
/** How long a row keeps a final result. It must outlast the 15 minutes of the alert, which reads the result. */
const RESULT_KEPT_MS = 3_600_000;
const EXPIRY_CHECK_MS = 60_000;
/** Maximum number of partitions in one query, and therefore in one commit. */
const QUERY_PARTITIONS_MAX = 5000;

interface ShownResult extends PartitionName {
  readonly leaderEpoch: LeaderEpoch;
  readonly result: LossResult;
  readonly sinceMs: number;
}

export interface LossCheckLinks {
  state(): State;
  /** Resolves to null if the broker does not respond. */
  askEnds(broker: BrokerId, partitions: readonly PartitionName[]): Promise<LogEnds["ends"] | null>;
  submit(event: Event, done?: () => void): void;
}

/** Asks the replicas that return after a lossy election for their logs, and expires the results (docs/adr/0043). */
export class LossChecks {
  readonly #clock: Clock;
  readonly #links: LossCheckLinks;
  /** The partitions with a pending check for which a replica has returned. */
  readonly #due = new Map<string, PartitionName>();
  readonly #results = new Map<string, ShownResult>();
  readonly #beingAsked = new Set<BrokerId>();
  #timers: Timer[] = [];

  constructor(ports: { clock: Clock }, links: LossCheckLinks) {
    this.#clock = ports.clock;
    this.#links = links;
  }

  start(): void {
    const checked = partitionsWhere(this.#links.state(), ({ lossCheck }) => lossCheck !== undefined);
    for (const { row } of checked) this.#track(row);
    if (checked.length > 0) this.#links.submit({ kind: "lossChecksInherited" });
    this.#timers = [
      every(this.#clock, TICK_MS, () => this.#askReturned()),
      every(this.#clock, EXPIRY_CHECK_MS, () => this.#expire()),
    ];
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes) if (change.kind === "partition") this.#track(change.row);
  }

  #track(row: PartitionRow): void {
    if (row.lossCheck === undefined) return;
    const [key, name] = [partitionKey(row), { topicId: row.topicId, partition: row.partition }];
    const { leaderEpoch, result } = row.lossCheck;
    const known = this.#results.get(key);
    const pending = pendingCheckOf(row);
    if (pending !== null) {
      if (pending.awaited.some(({ brokerEpoch }) => brokerEpoch !== undefined)) this.#due.set(key, name);
    } else if (known?.leaderEpoch !== leaderEpoch || known.result !== result) {
      this.#results.set(key, { ...name, leaderEpoch, result, sinceMs: this.#clock.monotonic() });
    }
  }

  #askReturned(): void {
    const state = this.#links.state();
    const questions = new Map<BrokerId, PartitionName[]>();
    for (const [key, name] of this.#due) {
      const row = partitionOf(state, name);
      const awaited = row === null || !hasLeader(row) ? [] : (pendingCheckOf(row)?.awaited ?? []);
      const returned = awaited.filter(({ brokerEpoch }) => brokerEpoch !== undefined);
      if (returned.length === 0) this.#due.delete(key);
      for (const { broker } of returned) {
        if (isAlive(state, broker) && !this.#beingAsked.has(broker))
          questions.getOrInsertComputed(broker, () => []).push(name);
      }
    }
    for (const [broker, partitions] of questions) void this.#ask(broker, partitions.slice(0, QUERY_PARTITIONS_MAX));
  }

  async #ask(broker: BrokerId, partitions: readonly PartitionName[]): Promise<void> {
    const brokerEpoch = this.#links.state().brokers.get(broker)!.epoch;
    const done = (): void => void this.#beingAsked.delete(broker);
    this.#beingAsked.add(broker);
    const ends = await this.#links.askEnds(broker, partitions);
    if (ends === null) return done();
    const logs = ends.map(({ topicId, partition, returned = null }) => ({ topicId, partition, returned }));
    this.#links.submit({ kind: "lossChecksAnswered", broker, brokerEpoch, logs }, done);
  }

  #expire(): void {
    const oldestMs = this.#clock.monotonic() - RESULT_KEPT_MS;
    const expired = [...this.#results.values()].filter(({ sinceMs }) => sinceMs <= oldestMs);
    if (expired.length === 0) return;
    for (const name of expired) this.#results.delete(partitionKey(name));
    this.#links.submit({ kind: "lossChecksExpired", checks: expired });
  }
}
