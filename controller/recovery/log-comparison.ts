import { type Clock, every, sleep, type Timer } from "#base/clock.ts";
import { type BrokerEpoch, type BrokerId, FIRST_OFFSET, NO_EPOCH, type Offset, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { addCount } from "#base/maps.ts";
import type { WaitLimits } from "#contract/config-values.ts";
import { EXTENSION_MS_MAX, type LogEnds, type PartitionName, type QueryLogEnds } from "#contract/control.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import { hasRemovedCopies } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { mayElect } from "../machine/decide/log-ends-reported.ts";
import type { Event, PartitionEnds, ReplicaEnd } from "../machine/events.ts";
import { extensionOf, type Findings, findingsOf } from "../machine/log-comparison/findings.ts";
import { hasWaitExpired, SILENCE_MS_MAX } from "../machine/log-comparison/wait-limits.ts";
import { canReportEnd, needsComparison } from "../machine/offline-partitions.ts";
import { clusterConfigOf, hasLeader, isAlive, partitionOf, partitionsWhere, type State } from "../machine/state.ts";
import type { SessionHolder } from "../sessions/session.ts";
import { ComparisonBacklog } from "./comparison-backlog.ts";

const TICK_MS = 250;
/** A query without a response is retried after this time. */
const RETRY_MS = 2000;
/** After a takeover, a broker that is fenced may be running. It connects within this time. */
const RECONNECT_MS = 2000;
/** How long a forced election waits for the running replicas. Clients wait 10 s or more for its result. */
const FORCED_WAIT_MS = 5000;
/** A new session makes an extension start again, but a crash loop must not postpone the election for ever. */
const EXTENSION_ATTEMPTS_MAX = 10;

/** Maximum number of comparisons that one tick visits. After a metadata recovery, every partition has one. */
const TICK_COMPARISONS_MAX = 5000;
/** While ticks are paced, a comparison's queries can be far apart. One lost query must not make a replica absent. */
const PACED_QUERIES_MIN = 3;

/** A live process that owes a response. */
interface Silence {
  readonly brokerEpoch: BrokerEpoch;
  readonly sinceMs: number;
  /** It cannot expire until the comparison has sent this many queries. */
  readonly queriesMin: number;
}

const NONE: readonly never[] = [];

/** It has lists instead of Maps, because even an empty Map takes more memory than the rest of it. */
interface Comparison {
  readonly name: PartitionName;
  /** Responses to earlier queries may describe a log that has changed since. */
  readonly firstQuery: number;
  /** Since when the partition has had no ELR, or a proven loss. */
  lossSinceMs: number | null;
  /** When each broker first reported its log. A restart does not reset it, so a crash loop cannot prolong a wait. */
  responses: readonly { readonly broker: BrokerId; readonly atMs: number }[];
  silences: readonly Silence[];
  /** One entry for each broker that has responded, or has been silent for too long. */
  ends: readonly ReplicaEnd[];
  /** When the brokers that had a session and had not responded were last queried. */
  askedAtMs: number | null;
  /** How often they were queried. */
  queries: number;
  isSubmitted: boolean;
  extension?: Extension;
}

/** The last request to extend the best log. */
interface Extension {
  /** The queries of all attempts, oldest first. */
  readonly queries: readonly number[];
  /** Identifies the sessions of the best replica and its sources. Null after a replica has failed. */
  sessions: string | null;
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
  readonly #logger: Logger;
  readonly #links: ComparisonLinks;
  readonly #open = new Map<string, Comparison>();
  readonly #backlog = new ComparisonBacklog();
  /** While ticks are paced: the comparisons that got a response since the last tick. */
  readonly #answered = new Set<Comparison>();
  /** Where the next tick continues. */
  #turn = this.#open.values();
  #ticker: Timer | null = null;
  #query = 0;
  /** Usually false, which saves each status a lookup for every offline partition. */
  #hasSeenUnreadable = false;
  /** Until then no election passes over a fenced broker. */
  #reconnectEndMs = Number.NEGATIVE_INFINITY;
  /** When each broker last finished an extension. Its other extensions may have been queued until then. */
  readonly #extendedAtMs = new Map<BrokerId, number>();
  /** Changes when a broker registers or is fenced. Its broker epoch would not show a reconnection. */
  readonly #sessionCounters = new Map<BrokerId, number>();
  /** Callers of `askEnds`, by query. */
  readonly #askers = new Map<number, (ends: LogEnds["ends"]) => void>();

  constructor(ports: { clock: Clock; logger: Logger }, links: ComparisonLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  start(): void {
    if (this.#links.state().brokers.size > 0) this.#reconnectEndMs = this.#clock.monotonic() + RECONNECT_MS;
    for (const { row } of partitionsWhere(this.#links.state(), (one) => !hasLeader(one))) this.#look(row);
    this.#ticker = every(this.#clock, TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#ticker?.cancel();
    this.#open.clear();
  }

  /**
   * The log ends for an election that an administrator requests. Waits a few seconds for the running replicas.
   * @param partitions  null: all offline partitions.
   */
  async collect(partitions: readonly PartitionName[] | null): Promise<PartitionEnds[]> {
    const deadlineMs = this.#clock.monotonic() + FORCED_WAIT_MS;
    const keys = partitions?.map(partitionKey) ?? [...this.#open.keys()];
    if (this.#isPaced && partitions !== null) this.#advance(keys.flatMap((key) => this.#open.get(key) ?? []));
    while (keys.some((key) => this.#expectsResponse(key)) && this.#clock.monotonic() < deadlineMs) {
      await sleep(this.#clock, TICK_MS);
    }
    return [...this.#open.values()].map(({ name, ends }) => ({ ...name, ends }));
  }

  /** The running brokers that cannot open the log of an offline partition, or do not respond. */
  unreadable(partition: PartitionName): BrokerId[] {
    if (!this.#hasSeenUnreadable) return [];
    const ends = this.#open.get(partitionKey(partition))?.ends ?? [];
    return ends.filter(({ isUnreadable }) => isUnreadable === true).map(({ broker }) => broker);
  }

  /** Queries one replica for its log end, outside any comparison. Resolves to null if there is no response. */
  async askEnd(broker: BrokerId, partition: PartitionName): Promise<Offset | null> {
    const [end] = (await this.askEnds(broker, [partition])) ?? [];
    return end === undefined || end.isUnreadable === true ? null : end.logEnd;
  }

  /** Like `askEnd`, for several partitions. */
  async askEnds(broker: BrokerId, partitions: readonly PartitionName[]): Promise<LogEnds["ends"] | null> {
    const { promise, resolve } = Promise.withResolvers<LogEnds["ends"] | null>();
    const query = this.#query + 1;
    this.#askers.set(query, resolve);
    const timer = this.#clock.after(RETRY_MS, () => resolve(null));
    this.#ask(broker, partitions);
    const ends = await promise;
    timer.cancel();
    this.#askers.delete(query);
    return ends;
  }

  onCommitted(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "partition") this.#look(change.row);
      else if (change.kind === "broker" && change.broker.isFenced) addCount(this.#sessionCounters, change.broker.id, 1);
    }
  }

  /** A broker has registered: it is queried immediately, unless there are so many comparisons that ticks pace them. */
  onRegistered(broker: BrokerId): void {
    addCount(this.#sessionCounters, broker, 1);
    if (this.#open.size === 0 || this.#isPaced) return;
    const open = partitionsWhere(this.#links.state(), (row) => row.replicas.includes(broker) && !hasLeader(row));
    const partitions = open.map(({ row: { topicId, partition } }) => ({ topicId, partition }));
    if (partitions.length > 0) this.#ask(broker, partitions);
  }

  onLogEnds({ broker, epoch: brokerEpoch }: SessionHolder, message: LogEnds): void {
    this.#askers.get(message.query)?.(message.ends);
    this.#backlog.onResponse(message.query);
    const answered: Comparison[] = [];
    const response = { broker, atMs: this.#clock.monotonic() };
    for (const { topicId, partition, ...tail } of message.ends) {
      const comparison = this.#open.get(partitionKey({ topicId, partition }));
      const row = partitionOf(this.#links.state(), { topicId, partition });
      if (comparison === undefined || row === null || hasFailed(row, broker)) continue;
      if (message.query < comparison.firstQuery) continue;
      if (comparison.extension?.queries.includes(message.query) === true) {
        // The response to an earlier attempt shows progress too: the last attempt is queued behind it.
        comparison.extension.isDone ||= message.query === comparison.extension.queries.at(-1);
        this.#extendedAtMs.set(broker, this.#clock.monotonic());
      }
      this.#hasSeenUnreadable ||= tail.isUnreadable === true;
      const isFirst = tail.isUnreadable !== true && !comparison.responses.some((one) => one.broker === broker);
      if (isFirst) comparison.responses = comparison.responses.concat(response);
      const others = comparison.ends.filter((end) => end.broker !== broker);
      comparison.ends = others.concat({ ...tail, broker, brokerEpoch });
      answered.push(comparison);
    }
    // Each response completes only a few comparisons, and each commit costs a write and a message to every broker.
    if (this.#isPaced) for (const comparison of answered) this.#answered.add(comparison);
    else this.#advance(answered);
  }

  #tick(): void {
    // A partition that has had a leader since the response has a new comparison, or none.
    const answered = this.#answered.values().filter((one) => this.#open.get(partitionKey(one.name)) === one);
    // Retries wait for their turn. Otherwise each late response would cause queries to the other replicas.
    this.#advance(answered, { mayAsk: false });
    this.#answered.clear();
    this.#advance(this.#nextInTurn());
  }

  #expectsResponse(key: string): boolean {
    const state = this.#links.state();
    const comparison = this.#open.get(key);
    const row = comparison === undefined ? null : partitionOf(state, comparison.name);
    if (comparison === undefined || row === null || hasLeader(row)) return false;
    return this.#mayReconnect(row) || findingsOf(state, row, comparison.ends).unanswered.length > 0;
  }

  #mayReconnect({ replicas }: PartitionRow): boolean {
    return this.#clock.monotonic() < this.#reconnectEndMs && !replicas.every((id) => isAlive(this.#links.state(), id));
  }

  get #isPaced(): boolean {
    return this.#open.size > TICK_COMPARISONS_MAX;
  }

  *#nextInTurn(): Generator<Comparison> {
    const backlog = this.#backlog.size(this.#clock.monotonic());
    // Responses arrive faster than elections are committed, and would otherwise fill the memory.
    const visits = this.#isPaced ? TICK_COMPARISONS_MAX - backlog : this.#open.size;
    for (let left = visits; left > 0 && this.#open.size > 0;) {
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
      const ends = open.ends.filter(({ broker }) => !hasFailed(row, broker));
      // The failure may have interrupted the extension.
      if (ends.length < open.ends.length && open.extension !== undefined) open.extension.sessions = null;
      open.ends = ends;
      open.askedAtMs = null;
      open.lossSinceMs = lossSinceMs === null ? null : (open.lossSinceMs ?? lossSinceMs);
      return;
    }
    const name: PartitionName = { topicId: row.topicId, partition: row.partition };
    this.#open.set(key, {
      name,
      firstQuery: this.#query + 1,
      lossSinceMs,
      responses: NONE,
      silences: NONE,
      ends: NONE,
      askedAtMs: null,
      queries: 0,
      isSubmitted: false,
    });
  }

  #advance(comparisons: Iterable<Comparison>, { mayAsk }: { mayAsk: boolean } = { mayAsk: true }): void {
    if (this.#open.size === 0) return;
    const state = this.#links.state();
    const nowMs = this.#clock.monotonic();
    const questions = new Map([...state.brokers.keys()].map((broker) => [broker, [] as PartitionName[]]));
    // The same for all partitions, and too costly to compute for each.
    const limits = clusterConfigOf(state);
    const silent = new Map<BrokerId, number>();
    for (const comparison of comparisons) {
      const row = partitionOf(state, comparison.name);
      if (row === null || hasLeader(row)) {
        this.#open.delete(partitionKey(comparison.name));
        continue;
      }
      const missing = this.#missing(state, row, comparison);
      if (mayAsk && (comparison.askedAtMs === null || nowMs - comparison.askedAtMs >= RETRY_MS)) {
        comparison.askedAtMs = nowMs;
        comparison.queries++;
        for (const broker of missing) questions.get(broker)?.push(comparison.name);
      }
      for (const broker of this.#expireSilence(comparison, missing)) addCount(silent, broker, 1);
      this.#submitIfDue(comparison, row, limits);
    }
    for (const [broker, partitions] of silent) {
      this.#logger.warn("running broker has not reported its logs; its replicas count as absent", {
        broker,
        partitions,
      });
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

  /** Records an unreadable log for each process that has been silent for too long, and returns these brokers. */
  #expireSilence(comparison: Comparison, missing: readonly BrokerId[]): BrokerId[] {
    const { ends, silences, queries } = comparison;
    const nowMs = this.#clock.monotonic();
    const { brokers } = this.#links.state();
    const silent = missing
      .map((broker) => ({ broker, brokerEpoch: brokers.get(broker)!.epoch }))
      .filter(({ brokerEpoch }) => !ends.some((end) => end.brokerEpoch === brokerEpoch));
    const queriesMin = this.#isPaced ? queries + PACED_QUERIES_MIN : 0;
    comparison.silences = silent.map(
      ({ brokerEpoch }) =>
        silences.find((one) => one.brokerEpoch === brokerEpoch) ?? { brokerEpoch, sinceMs: nowMs, queriesMin },
    );
    const hasExpired = (one: Silence): boolean => nowMs - one.sinceMs >= SILENCE_MS_MAX && queries >= one.queriesMin;
    const expired = silent.filter((_, index) => hasExpired(comparison.silences[index]!));
    for (const process of expired) {
      this.#hasSeenUnreadable = true;
      const others = comparison.ends.filter(({ broker }) => broker !== process.broker);
      comparison.ends = others.concat({ ...process, lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET, isUnreadable: true });
    }
    return expired.map(({ broker }) => broker);
  }

  /** A broker without a session is queried when it registers. */
  #ask(broker: BrokerId, partitions: readonly PartitionName[]): void {
    const query = ++this.#query;
    if (this.#isPaced) this.#backlog.onQuery(query, { replicas: partitions.length, atMs: this.#clock.monotonic() });
    this.#links.send(broker, { type: "queryLogEnds", query, partitions });
  }

  #awaitsExtension(comparison: Comparison, findings: Findings): boolean {
    const planned = extensionOf(findings);
    if (planned === null) return false;
    const { broker, extendFrom } = planned;
    const nowMs = this.#clock.monotonic();
    // A broken session may have lost the request or its response, and a source may have been unreachable meanwhile.
    const sessions = [broker, ...extendFrom.toSorted((one, other) => one - other)]
      .map((id) => `${id}/${this.#sessionCounters.get(id)}`)
      .join();
    const queries = comparison.extension?.queries ?? NONE;
    if (comparison.extension?.sessions !== sessions && queries.length < EXTENSION_ATTEMPTS_MAX) {
      const query = ++this.#query;
      comparison.extension = { queries: [...queries, query], sessions, askedAtMs: nowMs, isDone: false };
      this.#links.send(broker, { type: "queryLogEnds", query, partitions: [comparison.name], extendFrom });
    }
    const { isDone, askedAtMs } = comparison.extension!;
    return !isDone && nowMs < Math.max(askedAtMs, this.#extendedAtMs.get(broker) ?? askedAtMs) + EXTENSION_MS_MAX;
  }

  #submitIfDue(comparison: Comparison, row: PartitionRow, limits: WaitLimits): void {
    if (comparison.isSubmitted || (comparison.ends.length === 0 && !hasRemovedCopies(row))) return;
    const state = this.#links.state();
    const findings = findingsOf(state, row, comparison.ends);
    const ageMs = (sinceMs: number | null): number => (sinceMs === null ? -1 : this.#clock.monotonic() - sinceMs);
    const responseMs = (broker: BrokerId): number =>
      ageMs(comparison.responses.find((one) => one.broker === broker)?.atMs ?? null);
    const isWaiting = findings.wait.brokers.length > 0 || findings.unanswered.length > 0;
    const isExpired =
      isWaiting && hasWaitExpired(findings, { responseMs, lossMs: ageMs(comparison.lossSinceMs) }, limits);
    if (isWaiting && this.#mayReconnect(row)) return;
    const isDue = mayElect(state, findings, { isExpired });
    if (isDue ? this.#awaitsExtension(comparison, findings) : findings.row === row) return;
    comparison.isSubmitted = true;
    this.#backlog.submitted++;
    const partition: PartitionEnds = { ...comparison.name, ends: comparison.ends };
    this.#links.submit({ kind: "logEndsReported", partition, expired: isExpired ? findings.wait.reason : null }, () => {
      comparison.isSubmitted = false;
      this.#backlog.submitted--;
    });
  }
}
