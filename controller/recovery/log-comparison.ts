import { type Clock, every, type Timer } from "#base/clock.ts";
import { type BrokerId, type Offset, partitionKey } from "#base/ids.ts";
import type { WaitLimits } from "#contract/config-values.ts";
import { EXTENSION_MS_MAX, type LogEnds, type PartitionName, type QueryLogEnds } from "#contract/control.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { mayElect } from "../machine/decide/log-ends-reported.ts";
import type { Event, PartitionEnds, ReplicaEnd } from "../machine/events.ts";
import { greatestEnd } from "../machine/log-comparison/best-log.ts";
import { type Findings, findingsOf } from "../machine/log-comparison/findings.ts";
import { hasWaitExpired } from "../machine/log-comparison/wait-limits.ts";
import { canReportEnd, needsComparison } from "../machine/offline-partitions.ts";
import { clusterConfigOf, hasLeader, partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import type { SessionHolder } from "../sessions/session.ts";

const TICK_MS = 250;
/** A query without a response is retried after this time. */
const RETRY_MS = 2000;
/** A restarted broker makes an extension start again, but a crash loop must not postpone the election for ever. */
const EXTENSION_ATTEMPTS_MAX = 10;

/** Maximum number of comparisons that one tick visits. After a metadata recovery, every partition has one. */
const TICK_COMPARISONS_MAX = 5000;

interface Comparison {
  readonly name: PartitionName;
  /** Responses to earlier queries may describe a log that has changed since. */
  readonly firstQuery: number;
  /** Since when the partition has had no ELR, or a proven loss. */
  lossSinceMs: number | null;
  /** When each broker first reported its log. A restart does not reset it, so a crash loop cannot prolong a wait. */
  readonly respondedAtMs: Map<BrokerId, number>;
  /** One entry for each broker that has responded. */
  ends: readonly ReplicaEnd[];
  /** When the brokers that had a session and had not responded were last queried. */
  askedAtMs: number | null;
  isSubmitted: boolean;
  extension?: Extension;
}

/** The last request to extend the best log. */
interface Extension {
  readonly query: number;
  /** The broker epochs of the processes that take part. */
  readonly processes: string;
  readonly attempt: number;
  readonly askedAtMs: number;
  isDone: boolean;
}

export interface ComparisonLinks {
  readonly state: () => State;
  send(broker: BrokerId, message: QueryLogEnds): void;
  submit(event: Event, done: () => void): void;
}

/**
 * Finds a leader for offline partitions. It queries every live replica for its log end, times the wait for the absent
 * replicas, and passes the results to the state machine.
 */
export class LogComparison {
  readonly #clock: Clock;
  readonly #links: ComparisonLinks;
  readonly #open = new Map<string, Comparison>();
  /** Where the next tick continues. */
  #turn = this.#open.values();
  #ticker: Timer | null = null;
  #query = 0;
  /** When each broker last finished an extension. Its other extensions may have been queued until then. */
  readonly #extendedAtMs = new Map<BrokerId, number>();
  /** Callers of `askEnd`, by query. */
  readonly #askers = new Map<number, (logEnd: Offset | null) => void>();

  constructor(ports: { clock: Clock }, links: ComparisonLinks) {
    this.#clock = ports.clock;
    this.#links = links;
  }

  start(): void {
    for (const { row } of partitionsWhere(this.#links.state(), (one) => !hasLeader(one))) this.#look(row);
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

  /** The brokers that have responded that they cannot open the log of an offline partition. */
  unreadable(partition: PartitionName): BrokerId[] {
    const ends = this.#open.get(partitionKey(partition))?.ends ?? [];
    return ends.filter(({ isUnreadable }) => isUnreadable === true).map(({ broker }) => broker);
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
    const open = partitionsWhere(this.#links.state(), (row) => row.replicas.includes(broker) && !hasLeader(row));
    const partitions = open.map(({ row: { topicId, partition } }) => ({ topicId, partition }));
    if (partitions.length > 0) this.#ask(broker, partitions);
  }

  onLogEnds({ broker, epoch: brokerEpoch }: SessionHolder, message: LogEnds): void {
    const [first] = message.ends;
    this.#askers.get(message.query)?.(first === undefined || first.isUnreadable === true ? null : first.logEnd);
    const answered: Comparison[] = [];
    for (const { topicId, partition, ...tail } of message.ends) {
      const comparison = this.#open.get(partitionKey({ topicId, partition }));
      const row = partitionOf(this.#links.state(), { topicId, partition });
      if (comparison === undefined || row === null || hasFailed(row, broker)) continue;
      if (message.query < comparison.firstQuery) continue;
      if (message.query === comparison.extension?.query) {
        comparison.extension.isDone = true;
        this.#extendedAtMs.set(broker, this.#clock.monotonic());
      }
      const isFirst = tail.isUnreadable !== true && !comparison.respondedAtMs.has(broker);
      if (isFirst) comparison.respondedAtMs.set(broker, this.#clock.monotonic());
      const others = comparison.ends.filter((end) => end.broker !== broker);
      comparison.ends = others.concat({ ...tail, broker, brokerEpoch });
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
    if (hasLeader(row)) {
      this.#open.delete(key);
      return;
    }
    const lossSinceMs = needsComparison(row) || row.missingEnd !== undefined ? this.#clock.monotonic() : null;
    const open = this.#open.get(key);
    if (open !== undefined) {
      // A failed replica may reopen with a shorter log, and is then queried again.
      open.ends = open.ends.filter(({ broker }) => !hasFailed(row, broker));
      open.askedAtMs = null;
      open.lossSinceMs = lossSinceMs === null ? null : (open.lossSinceMs ?? lossSinceMs);
      return;
    }
    const name: PartitionName = { topicId: row.topicId, partition: row.partition };
    this.#open.set(key, {
      name,
      firstQuery: this.#query + 1,
      lossSinceMs,
      respondedAtMs: new Map(),
      ends: [],
      askedAtMs: null,
      isSubmitted: false,
    });
  }

  #advance(comparisons: Iterable<Comparison>): void {
    if (this.#open.size === 0) return;
    const state = this.#links.state();
    const nowMs = this.#clock.monotonic();
    const questions = new Map([...state.brokers.keys()].map((broker) => [broker, [] as PartitionName[]]));
    const limits = clusterConfigOf(state);
    for (const comparison of comparisons) {
      const row = partitionOf(state, comparison.name);
      if (row === null || hasLeader(row)) {
        this.#open.delete(partitionKey(comparison.name));
        continue;
      }
      const missing = this.#missing(state, row, comparison);
      if (comparison.askedAtMs === null || nowMs - comparison.askedAtMs >= RETRY_MS) {
        comparison.askedAtMs = nowMs;
        for (const broker of missing) questions.get(broker)?.push(comparison.name);
      }
      this.#submitIfDue(comparison, row, limits);
    }
    for (const [broker, partitions] of questions) if (partitions.length > 0) this.#ask(broker, partitions);
  }

  /** Live replicas whose current process has not reported its log yet. */
  #missing(state: State, row: PartitionRow, { ends }: Comparison): BrokerId[] {
    return row.replicas.filter((broker) => {
      if (!canReportEnd(state, row, broker)) return false;
      const end = ends.find((one) => one.broker === broker && one.isUnreadable !== true);
      return end?.brokerEpoch !== state.brokers.get(broker)?.epoch;
    });
  }

  /** A broker without a session is queried when it registers. */
  #ask(broker: BrokerId, partitions: readonly PartitionName[]): void {
    this.#links.send(broker, { type: "queryLogEnds", query: ++this.#query, partitions });
  }

  /** Before a lossy election, lets the best log append the batches that replicas have after a gap (docs/adr/0053). */
  #awaitsExtension(comparison: Comparison, { row, ends, wait }: Findings): boolean {
    if (wait.reason === "UncleanShutdown" || row.awaitsRestore === true) return false;
    const best = greatestEnd(row, ends)!;
    const sources = ends.filter(({ strandedEnd = 0 }) => strandedEnd > best.logEnd);
    if (sources.length === 0) return false;
    const nowMs = this.#clock.monotonic();
    const processes = ends
      .map(({ brokerEpoch }) => brokerEpoch)
      .sort((one, other) => one - other)
      .join();
    if (comparison.extension?.processes !== processes) {
      const attempt = (comparison.extension?.attempt ?? 0) + 1;
      if (attempt > EXTENSION_ATTEMPTS_MAX) return false;
      const query = ++this.#query;
      comparison.extension = { query, processes, attempt, askedAtMs: nowMs, isDone: false };
      const extendFrom = sources.map(({ broker }) => broker);
      this.#links.send(best.broker, { type: "queryLogEnds", query, partitions: [comparison.name], extendFrom });
    }
    const { isDone, askedAtMs } = comparison.extension;
    return !isDone && nowMs < Math.max(askedAtMs, this.#extendedAtMs.get(best.broker) ?? askedAtMs) + EXTENSION_MS_MAX;
  }

  #submitIfDue(comparison: Comparison, row: PartitionRow, limits: WaitLimits): void {
    if (comparison.isSubmitted || comparison.ends.length === 0) return;
    const state = this.#links.state();
    const findings = findingsOf(state, row, comparison.ends);
    const ageMs = (sinceMs: number | null): number => (sinceMs === null ? -1 : this.#clock.monotonic() - sinceMs);
    const responseMs = (broker: BrokerId): number => ageMs(comparison.respondedAtMs.get(broker) ?? null);
    const isWaiting = findings.wait.brokers.length > 0 || !findings.isAnswered;
    const isExpired =
      isWaiting && hasWaitExpired(findings, { responseMs, lossMs: ageMs(comparison.lossSinceMs) }, limits);
    const isDue = mayElect(state, findings, { isExpired });
    if (isDue ? this.#awaitsExtension(comparison, findings) : findings.row === row) return;
    comparison.isSubmitted = true;
    const partition: PartitionEnds = { ...comparison.name, ends: comparison.ends };
    this.#links.submit({ kind: "logEndsReported", partition, expired: isExpired ? findings.wait.reason : null }, () => {
      comparison.isSubmitted = false;
    });
  }
}
