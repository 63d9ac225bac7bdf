import type { AttemptStamp } from "#base/attempt-fence.ts";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import {
  changesRegistry,
  type CreatorLookup,
  type RegistryAccess,
  RegistryErrorCode,
  type RegistryFailure,
  type RegistryRequest,
  type RegistryResponse,
  registryFailure,
  type ThreadCharge,
} from "#contract/registry.ts";
import type { SchemaWorker } from "#schemas/job-types.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { CoordinatorPorts } from "../coordination/coordinator-partition.ts";
import { KeyedPartition } from "../coordination/keyed-partition.ts";
import type { LoadMeter } from "../coordination/loading.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { memoryProblem } from "./admission.ts";
import { CachedWorker } from "./cached-worker.ts";
import { type Change, type LogGaps, put, recordOf } from "./entries.ts";
import { execute, orFailure } from "./execute.ts";
import type { Execution, Outcome } from "./execution.ts";
import { floorChanges, type LogHistory } from "./ids.ts";
import { repeatedRegistration } from "./registration.ts";
import { RegistryState } from "./registry-state.ts";
import { summarizeRetired } from "./retired-ids.ts";
import { StoredRegistry } from "./stored-registry.ts";

const WAITING_CHANGES_MAX = 64;
/** Bounds the commits that one change waits for. Later changes continue the work. */
const SUMMARY_STEPS_MAX = 16;

export interface RegistryPorts extends CoordinatorPorts {
  readonly worker: SchemaWorker;
  /** As the current metadata has it. */
  history(): Omit<LogHistory, "hasGaps">;
  onBug(error: unknown): void;
}

interface RespondOptions {
  readonly charge?: ThreadCharge;
  readonly stamp?: AttemptStamp | undefined;
}

/** The leader's response. `retry` is set if another attempt may succeed, and says what this attempt has changed. */
export type LeaderResponse = RegistryResponse & {
  readonly retry?: "unchanged" | "unknown";
  /** The CPU time of the schema thread. */
  readonly threadMs?: number;
};

export const unavailable = (problem: string, retry?: LeaderResponse["retry"]): LeaderResponse => ({
  ...registryFailure(RegistryErrorCode.unavailable, `The schema registry is unavailable: ${problem}.`),
  ...(retry && { retry }),
});

const MOVED = unavailable("its leader is changing; retry", "unchanged");
const NOT_LOADED = unavailable(
  `its leader has not loaded ${SCHEMAS_TOPIC}; retry, and run \`tidemark status\` if this persists`,
  "unchanged",
);
const UNCOMMITTED = `too few replicas of ${SCHEMAS_TOPIC} are in sync; retry when the brokers are back`;

/**
 * The registry, while this broker leads `__tidemark_schemas` in one leader epoch. Changes are decided one at a time,
 * and apply when they are committed. The topic has `flush.messages=1`, so a committed record is also synced.
 */
export class RegistryPartition extends KeyedPartition<RegistryPorts, StoredRegistry> {
  protected override readonly stateName = "schemas";
  protected override readonly unreadMessage = "cannot read some schema registry records; keeping them unchanged";
  readonly #worker = new CachedWorker(this.ports.worker);
  #state = new RegistryState();
  /** Why the log must not be used; null if it can be. */
  #problem: string | null = null;
  #hasGaps = false;
  #areGapsAccepted = false;
  #gaps: LogGaps = { logStart: 0, missingCount: 0 };
  #logOffsets = { start: 0, end: 0 };
  /** The changes that are in the log, and not known to be committed. No other change is decided meanwhile. */
  #uncommitted: readonly Change[] = [];
  #lastTurn: Promise<unknown> = Promise.resolve();
  #waitingCount = 0;

  override get memoryBytes(): number {
    return this.#state.memoryBytes;
  }

  readonly creatorOf: CreatorLookup = (subject) => this.#state.creatorOf(subject);

  async respond(
    request: RegistryRequest,
    access: RegistryAccess,
    options: RespondOptions = {},
  ): Promise<LeaderResponse> {
    const { charge, stamp = null } = options;
    this.attempts.raise(stamp);
    if (!this.isLoaded) return NOT_LOADED;
    if (this.#problem !== null) return unavailable(this.#problem);
    const execution = this.#execution(access, charge);
    if (!changesRegistry(request)) {
      // The floor is checked first, because the state may change while the request is executed.
      const isSettled = this.checkFloor();
      const result = await execute(execution, request);
      if ("body" in result && isLasting(request) && !this.#mayMissContext(request)) return responseOf(result);
      return this.#confirmed(result, isSettled);
    }
    if (request.operation === "register") {
      const result = await orFailure(() => repeatedRegistration(execution, request));
      // Without followers, producers can still start with the schemas that they have registered before.
      if (result !== null && "body" in result && this.isUnderMinIsr) return responseOf(result);
      if (result !== null) return this.#confirmed(result, true);
    }
    if (this.#waitingCount >= WAITING_CHANGES_MAX) return unavailable("too many changes wait; retry", "unchanged");
    // The retry may have overtaken this attempt during the wait.
    return this.#inTurn(async () => (this.attempts.isStale(stamp) ? MOVED : this.#change(request, access, charge)));
  }

  /** Whether the id floor accounts for every restore and loss. If not, starts to raise it. */
  checkFloor(): boolean {
    if (!this.isLoaded || this.#problem !== null) return false;
    if (this.#floorChanges().length === 0) return true;
    if (this.#waitingCount === 0) this.#inTurn(() => this.#raiseFloor()).catch(this.ports.onBug);
    return false;
  }

  /** A replaced leader may not know that a context has the subject, and would return the default context's schema. */
  #mayMissContext(request: RegistryRequest): boolean {
    // Without followers, nothing can be confirmed, and consumers must still get their schemas.
    if (request.operation !== "getById" || !this.#state.hasQualifiedSubjects || this.isUnderMinIsr) return false;
    const { subject = "" } = request;
    if (subject === "" || subject.startsWith(":.")) return false;
    return !this.#state.hasSubject(subject) && this.#state.qualifiedSubjects(subject).length === 0;
  }

  #execution(access: RegistryAccess, charge?: ThreadCharge): Execution {
    const { clock, memory } = this.ports;
    const worker: Execution["worker"] = { run: (job) => this.#worker.run(job, charge) };
    return { state: this.#state, access, worker, nowMs: clock.now(), limitBytes: memory.limitBytes, gaps: this.#gaps };
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#waitingCount++;
    const result = this.#lastTurn.then(work).finally(() => this.#waitingCount--);
    this.#lastTurn = result.catch(() => {});
    return result;
  }

  async #change(request: RegistryRequest, access: RegistryAccess, charge?: ThreadCharge): Promise<LeaderResponse> {
    const { memory } = this.ports;
    let obstacle = await this.#raiseFloor();
    for (let step = 0; obstacle === null && step < SUMMARY_STEPS_MAX; step++) {
      const summary = summarizeRetired(this.#state, memory.limitBytes);
      if (summary.length === 0) break;
      obstacle = (await this.#commit(summary)) ?? (await this.#raiseFloor());
    }
    if (obstacle !== null) return { ...obstacle, retry: "unchanged" };
    const execution = this.#execution(access, charge);
    const result = await execute(execution, request);
    const changes = "body" in result ? (result.changes ?? []) : [];
    if (changes.length === 0) return this.#confirmed(result, true);
    const problem = memoryProblem(execution, changes, memory);
    if (problem !== null) return registryFailure(RegistryErrorCode.notPermitted, problem);
    return (await this.#commit(changes)) ?? responseOf(result);
  }

  #floorChanges(): Change[] {
    const history = this.ports.history();
    const lossyEpoch = Math.max(history.lossyEpoch, this.lossyEpoch);
    const isLossDisproved = history.isLossDisproved && lossyEpoch === history.lossyEpoch;
    const known = {
      ...history,
      lossyEpoch,
      isLossDisproved,
      hasGaps: this.#hasGaps,
      areGapsAccepted: this.#areGapsAccepted,
    };
    return floorChanges(this.#state, known, this.ports.clock.now());
  }

  /** Resolves to null when changes can be decided. */
  async #raiseFloor(): Promise<LeaderResponse | null> {
    if (this.hasEnded) return MOVED;
    if (this.#uncommitted.length > 0) return unavailable(UNCOMMITTED);
    const changes = this.#floorChanges();
    return changes.length === 0 ? null : this.#commit(changes);
  }

  /** Resolves to null when the changes are committed and applied. After a timeout they may still be committed. */
  #commit(changes: readonly Change[]): Promise<LeaderResponse | null> {
    const { promise, resolve } = Promise.withResolvers<LeaderResponse | null>();
    if (this.log === null || this.hasEnded) return Promise.resolve(MOVED);
    let retry: LeaderResponse["retry"] = "unchanged";
    const done = (errorCode: number): void => resolve(errorCode === 0 ? null : unavailable(UNCOMMITTED, retry));
    this.log.append(changes.map(recordOf), done, {
      onAppended: () => {
        retry = "unknown";
        this.#uncommitted = changes;
      },
      onCommitted: () => this.#apply(changes),
    });
    return promise;
  }

  #apply(changes: readonly Change[]): void {
    const before = this.#state.floor;
    for (const change of changes) this.#state.apply(change);
    this.#uncommitted = [];
    // The first changes of a term are those of the floor.
    this.#hasGaps = false;
    const { floor = 1, lostSince = null } = this.#state.floor ?? {};
    if (floor > (before?.floor ?? 1)) {
      const level = lostSince === null ? "info" : "warn";
      this.ports.logger[level]("schema ids continue from a higher number", {
        floor,
        mayLackSchemas: lostSince !== null,
      });
    }
    this.rewriteIfDue();
  }

  /** A leader that was replaced, or whose log may be short, must not say what is the latest or what is missing. */
  async #confirmed(result: Outcome | RegistryFailure, isSettled: boolean): Promise<LeaderResponse> {
    if (!("body" in result) && result.code === RegistryErrorCode.unavailable) return { ...result, retry: "unchanged" };
    if (!("body" in result) && result.code === RegistryErrorCode.forbidden) return result;
    if (!isSettled || this.mayLackRecords) return unavailable(UNCOMMITTED, "unchanged");
    const errorCode = await new Promise<number>((resolve) => this.whenNewest(resolve));
    if (errorCode === 0) return responseOf(result);
    return unavailable(`the replicas of ${SCHEMAS_TOPIC} do not confirm their leader; retry`, "unchanged");
  }

  protected override read(replica: HostedReplica, meter: LoadMeter): Promise<void> {
    this.#logOffsets = { start: replica.log.logStart, end: replica.highWatermark };
    return super.read(replica, meter);
  }

  protected override newStored(): StoredRegistry {
    return new StoredRegistry();
  }

  protected override restore(stored: StoredRegistry): void {
    const { start, end } = this.#logOffsets;
    this.#state = stored.state;
    // Skipped damage leaves offsets without records.
    const missingCount = Math.max(0, end - start - stored.recordCount);
    const accepted = stored.state.floor?.acceptedGaps;
    this.#gaps = { logStart: start, missingCount };
    this.#hasGaps = missingCount > 0 || (end > 0 && !stored.state.entries.has("start"));
    this.#areGapsAccepted = accepted?.logStart === start && accepted.missingCount === missingCount;
    if (stored.isForeign) this.#problem = `${SCHEMAS_TOPIC} has the records of another application`;
    else if (stored.hasNewerRecords) this.#problem = "a later version has stored its schemas; upgrade the brokers";
    if (this.#problem !== null) this.ports.logger.error("schema registry not loaded", { problem: this.#problem });
    this.checkFloor();
  }

  protected override *currentRecords(): Generator<StoredRecord> {
    yield recordOf(put({ kind: "start" }));
    for (const [key, entry] of this.#state.entries) {
      // A copy would follow the uncommitted record in the log, and undo it.
      const isOutdated = this.#uncommitted.some((change) => change.key === key);
      if (!isOutdated && entry.kind !== "start") yield recordOf({ key, entry });
    }
  }

  /** Waiting changes get their response in their turn. */
  protected override abandonRequests(): void {
    this.ports.worker.release();
  }
}

/** Whether a successful response stays true until a deletion, so that any leader may send it. */
const isLasting = (request: RegistryRequest): boolean =>
  request.operation === "getVersion"
    ? request.version !== "latest"
    : ["getById", "getByGuid", "lookUp"].includes(request.operation);

function responseOf(result: Outcome | RegistryFailure): RegistryResponse {
  if (!("body" in result)) return result;
  const { body, subjects, creators } = result;
  return { ok: true, body, ...(subjects && { subjects }), ...(creators && { creators }) };
}
