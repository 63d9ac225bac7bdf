import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, type Offset, partitionKey } from "#base/ids.ts";
import type { LogEnds, PartitionName, QueryLogEnds } from "#contract/control.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import type { Event, PartitionEnds, ReplicaEnd } from "../machine/events.ts";
import { canReportEnd, needsComparison, waitsFor } from "../machine/offline-partitions.ts";
import { clusterConfigOf, partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import type { SessionHolder } from "../sessions/session.ts";

const TICK_MS = 250;
/** A query without a response is retried after this time. */
const RETRY_MS = 2000;

/** Maximum number of comparisons that one tick visits. After a metadata recovery, every partition has one. */
const TICK_COMPARISONS_MAX = 5000;

interface Comparison {
  readonly name: PartitionName;
  readonly sinceMs: number;
  /** One entry for each broker that has responded. */
  ends: readonly ReplicaEnd[];
  /** When the brokers that had a session and had not responded were last queried. */
  askedAtMs: number | null;
  isSubmitted: boolean;
}

export interface ComparisonLinks {
  readonly state: () => State;
  send(broker: BrokerId, message: QueryLogEnds): void;
  submit(event: Event, done: () => void): void;
}

/**
 * Finds a leader for partitions whose ISR and ELR are both empty. It queries every live replica for its log end, and
 * passes the results to the state machine once all required replicas have responded.
 */
export class LogComparison {
  readonly #clock: Clock;
  readonly #links: ComparisonLinks;
  readonly #open = new Map<string, Comparison>();
  /** Where the next tick continues. */
  #turn = this.#open.values();
  #ticker: Timer | null = null;
  #query = 0;
  /** Callers of `askEnd`, by query. */
  readonly #askers = new Map<number, (logEnd: Offset | null) => void>();

  constructor(ports: { clock: Clock }, links: ComparisonLinks) {
    this.#clock = ports.clock;
    this.#links = links;
  }

  start(): void {
    for (const { row } of partitionsWhere(this.#links.state(), needsComparison)) this.#look(row);
    this.#ticker = every(this.#clock, TICK_MS, () => this.#advance(this.#nextInTurn()));
  }

  stop(): void {
    this.#ticker?.cancel();
    this.#open.clear();
  }

  /** The log ends reported so far, for an election that an administrator requests. */
  known(): PartitionEnds[] {
    return [...this.#open.values()].map(({ name, ends }) => ({ ...name, ends }));
  }

  /** Queries one replica for its log end, outside any comparison. Resolves to null if there is no response. */
  async askEnd(broker: BrokerId, partition: PartitionName): Promise<Offset | null> {
    const { promise, resolve } = Promise.withResolvers<Offset | null>();
    const query = this.#query + 1;
    this.#askers.set(query, resolve);
    const timer = this.#clock.after(RETRY_MS, () => resolve(null));
    this.#ask(broker, [partition]);
    const logEnd = await promise;
    timer.cancel();
    this.#askers.delete(query);
    return logEnd;
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes) if (change.kind === "partition") this.#look(change.row);
  }

  /** A broker has registered: it is queried immediately. */
  onRegistered(broker: BrokerId): void {
    if (this.#open.size === 0) return;
    const open = partitionsWhere(this.#links.state(), (row) => row.replicas.includes(broker) && needsComparison(row));
    const partitions = open.map(({ row: { topicId, partition } }) => ({ topicId, partition }));
    if (partitions.length > 0) this.#ask(broker, partitions);
  }

  onLogEnds({ broker, epoch: brokerEpoch }: SessionHolder, message: LogEnds): void {
    this.#askers.get(message.query)?.(message.ends[0]?.logEnd ?? null);
    const answered: Comparison[] = [];
    for (const { topicId, partition, lastEpoch, logEnd, highWatermark, earlierEpochs } of message.ends) {
      const comparison = this.#open.get(partitionKey({ topicId, partition }));
      const row = partitionOf(this.#links.state(), { topicId, partition });
      if (comparison === undefined || row === null || hasFailed(row, broker)) continue;
      const others = comparison.ends.filter((end) => end.broker !== broker);
      comparison.ends = others.concat({ broker, brokerEpoch, lastEpoch, logEnd, highWatermark, earlierEpochs });
      answered.push(comparison);
    }
    this.#advance(answered);
  }

  *#nextInTurn(): Generator<Comparison> {
    for (let left = Math.min(this.#open.size, TICK_COMPARISONS_MAX); left > 0 && this.#open.size > 0; ) {
      const next = this.#turn.next();
      if (next.done === true) this.#turn = this.#open.values();
      else {
        left--;
        yield next.value;
      }
    }
  }

  #look(row: PartitionRow): void {
    const key = partitionKey(row);
    if (!needsComparison(row)) {
      this.#open.delete(key);
      return;
    }
    const open = this.#open.get(key);
    if (open !== undefined) {
      // A failed replica may reopen with a shorter log, and is then queried again.
      open.ends = open.ends.filter(({ broker }) => !hasFailed(row, broker));
      open.askedAtMs = null;
      return;
    }
    const name: PartitionName = { topicId: row.topicId, partition: row.partition };
    const sinceMs = this.#clock.monotonic();
    this.#open.set(key, { name, sinceMs, ends: [], askedAtMs: null, isSubmitted: false });
  }

  #advance(comparisons: Iterable<Comparison>): void {
    if (this.#open.size === 0) return;
    const state = this.#links.state();
    const nowMs = this.#clock.monotonic();
    const questions = new Map([...state.brokers.keys()].map((broker) => [broker, [] as PartitionName[]]));
    const timeoutMs = clusterConfigOf(state).uncleanRecoveryTimeoutMs;
    for (const comparison of comparisons) {
      const row = partitionOf(state, comparison.name);
      if (row === null || !needsComparison(row)) {
        this.#open.delete(partitionKey(comparison.name));
        continue;
      }
      const missing = this.#missing(state, row, comparison);
      if (comparison.askedAtMs === null || nowMs - comparison.askedAtMs >= RETRY_MS) {
        comparison.askedAtMs = nowMs;
        for (const broker of missing) questions.get(broker)?.push(comparison.name);
      }
      const isTimedOut = timeoutMs >= 0 && nowMs - comparison.sinceMs >= timeoutMs;
      const isComplete = missing.length === 0 && waitsFor(state, row).length === 0;
      if ((isComplete || isTimedOut) && comparison.ends.length > 0) this.#submit(comparison, isTimedOut);
    }
    for (const [broker, partitions] of questions) if (partitions.length > 0) this.#ask(broker, partitions);
  }

  /** Live replicas whose current process has not responded yet. */
  #missing(state: State, row: PartitionRow, { ends }: Comparison): BrokerId[] {
    return row.replicas.filter((broker) => {
      if (!canReportEnd(state, row, broker)) return false;
      return ends.find((end) => end.broker === broker)?.brokerEpoch !== state.brokers.get(broker)?.epoch;
    });
  }

  /** A broker without a session is queried when it registers. */
  #ask(broker: BrokerId, partitions: readonly PartitionName[]): void {
    this.#links.send(broker, { type: "queryLogEnds", query: ++this.#query, partitions });
  }

  #submit(comparison: Comparison, isTimedOut: boolean): void {
    if (comparison.isSubmitted) return;
    comparison.isSubmitted = true;
    const partition: PartitionEnds = { ...comparison.name, ends: comparison.ends };
    this.#links.submit({ kind: "logEndsReported", partition, isTimedOut }, () => {
      comparison.isSubmitted = false;
    });
  }
}
