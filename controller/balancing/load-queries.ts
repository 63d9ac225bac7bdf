import { type Clock, within } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { LoadReport, QueryLoad } from "#contract/load.ts";
import type { LoadTable, LoadTableLinks } from "./load-table.ts";

const INTERVAL_MS = 5000;
/** The interval limits how far a tenant can exceed its storage budget. */
const NEAR_BUDGET_INTERVAL_MS = 1000;
const REPORTS_PER_WINDOW_MIN = 4;
/** Large clusters are queried less often, so that the controller reads at most this many samples per second. */
const PARTITIONS_PER_SECOND_MAX = 4000;
/** Spreads the reports of many brokers over time, so that they do not delay a failover. */
const QUERIES_PER_TICK_MAX = 10;
/** `refresh` queries no broker of a larger cluster, whose reports would all arrive at once. */
const REFRESH_PARTITIONS_MAX = 10_000;
const REFRESH_TIMEOUT_MS = 1000;
const PRUNE_INTERVAL_MS = 60_000;

export interface LoadQueryLinks extends LoadTableLinks {
  /** False if the broker has no session. */
  send(broker: BrokerId, message: QueryLoad): boolean;
}

interface Query {
  readonly atMs: number;
  /** Null once the broker has responded. */
  response: PromiseWithResolvers<void> | null;
}

/** Asks brokers for their load: when a session starts, and then periodically. A broker has one query at a time. */
export class LoadQueries {
  readonly #clock: Clock;
  readonly #table: LoadTable;
  readonly #links: LoadQueryLinks;
  /** The last query of each broker with a session, oldest first. */
  readonly #queries = new Map<BrokerId, Query>();
  #prunedAtMs = 0;

  constructor(clock: Clock, table: LoadTable, links: LoadQueryLinks) {
    this.#clock = clock;
    this.#table = table;
    this.#links = links;
  }

  onRegistered(broker: BrokerId): void {
    this.#table.onRegistered(broker);
    this.#query(broker);
  }

  onSessionLost(broker: BrokerId): void {
    this.#queries.get(broker)?.response?.resolve();
    this.#queries.delete(broker);
  }

  onReport(broker: BrokerId, report: LoadReport): void {
    const query = this.#queries.get(broker);
    if (query === undefined || query.response === null) return;
    this.#table.onReport(broker, report);
    if (report.broker === undefined) return;
    query.response.resolve();
    query.response = null;
  }

  hasSession(broker: BrokerId): boolean {
    return this.#queries.has(broker);
  }

  /** Called with every heartbeat of the controller. */
  tick({ isBudgetNear }: { isBudgetNear: boolean }): void {
    const nowMs = this.#clock.monotonic();
    const intervalMs = Math.max(
      Math.min(isBudgetNear ? NEAR_BUDGET_INTERVAL_MS : INTERVAL_MS, this.#links.windowMs() / REPORTS_PER_WINDOW_MIN),
      (1000 * this.#links.state().holdings.partitionCount) / PARTITIONS_PER_SECOND_MAX,
    );
    const due = [...this.#queries].filter(([, { atMs, response }]) => response === null && nowMs - atMs >= intervalMs);
    for (const [broker] of due.slice(0, QUERIES_PER_TICK_MAX)) this.#query(broker);
    if (nowMs - this.#prunedAtMs < PRUNE_INTERVAL_MS) return;
    this.#prunedAtMs = nowMs;
    this.#table.prune();
  }

  /** Brings the table up to date before a plan. Resolves when all brokers have responded, or after a timeout. */
  async refresh(): Promise<void> {
    if (this.#links.state().holdings.partitionCount <= REFRESH_PARTITIONS_MAX) {
      for (const [broker, { response }] of [...this.#queries]) if (response === null) this.#query(broker);
    }
    const responses = [...this.#queries.values()].flatMap(({ response }) => response?.promise ?? []);
    if (responses.length > 0) await within(this.#clock, REFRESH_TIMEOUT_MS, Promise.all(responses));
  }

  #query(broker: BrokerId): void {
    this.#queries.delete(broker);
    this.#queries.set(broker, { atMs: this.#clock.monotonic(), response: Promise.withResolvers() });
    if (!this.#links.send(broker, { type: "queryLoad" })) this.onSessionLost(broker);
  }
}
