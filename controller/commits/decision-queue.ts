import { assert } from "#base/assert.ts";
import { backoffMs } from "#base/backoff.ts";
import { type Clock, nextTurn, sleep, type Timer } from "#base/clock.ts";
import { partitionKey } from "#base/ids.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import { apply, applyAll, draftOf } from "../machine/apply.ts";
import { type Change, SINGLE_KINDS } from "../machine/changes.ts";
import { decide } from "../machine/decide.ts";
import { type EventResult, NO_RESULT } from "../machine/decision.ts";
import type { Event } from "../machine/events.ts";
import { checkInvariants } from "../machine/invariants.ts";
import type { RejectedElection, State } from "../machine/state.ts";
import type { Step } from "../machine/step.ts";
import { hasObjectStore } from "../machine/tiering/store-location.ts";
import type { Committer } from "./committer.ts";
import { registrationPosition } from "./registration-priority.ts";

interface Task {
  readonly event: Event;
  readonly done: (answer: EventResult | null) => void;
}

/** A decided event, whose result is valid only once its changes are durable. */
interface Answered {
  readonly task: Task;
  readonly answer: EventResult;
}

export interface QueueHandlers {
  /** Called after each commit, before any response that depends on it. */
  onCommitted(changes: readonly Change[], commit: { before: State; after: State; steps: readonly Step[] }): void;
  /** Another controller took over. */
  onDeposed(): void;
  /** The store failed permanently, or an invariant was violated: the process must exit. */
  onFatal(error: unknown): void;
  /** Called once the decision is committed or given up. If absent, a rejected election is fatal. */
  readonly onElectionRejected?: ((rejection: RejectedElection) => void) | undefined;
}

/** Maximum number of events in one write. */
const BATCH_MAX = 1000;
/** After deciding for this long, the queue yields so that the event loop can read heartbeats. */
const SLICE_MS = 20;
/** The same while a large cluster has a backlog. Each commit costs a write, and a message to every broker. */
const BACKLOG_SLICE_MS = 200;
const BACKLOG_EVENTS_MIN = 100;
const LARGE_PARTITIONS_MIN = 10_000;
/** Registrations of a large cluster in one write. The response to each may have to collect thousands of rows. */
const REGISTRATIONS_MAX = 8;
/** Delay before an event that must not be lost is retried after the store rejected it. It doubles each time. */
const POSTPONED_BACKOFF = { minMs: 500, maxMs: 10_000 };
/** After several consecutive rejections, the queue pauses before the next write. */
const PAUSE_BACKOFF = { minMs: 20, maxMs: 1000 };
const REFUSALS_AT_ONCE = 3;

/**
 * Events whose sender can retry or repeats them. All other events are facts that are reported only once, such as
 * the death of a broker: the queue keeps them until the store accepts them.
 */
const ASKED: ReadonlySet<Event["kind"]> = new Set([
  "brokerRegistered",
  "isrProposed",
  "handOverAnswered",
  "reassignmentRequested",
  "drainRequested",
  "movesPlanned",
  "replicationFactorRequested",
  "brokerRemovalRequested",
  "racksSetRequested",
  "topicsCreateRequested",
  "topicsOwnRequested",
  "topicsDeleteRequested",
  "partitionsCreateRequested",
  "configsAlterRequested",
  "uncleanElectionRequested",
  "lossDeclarationRequested",
  "storeCheckSkipRequested",
  "storeReported",
  "storageMeasured",
  "tieringReported",
  "backupReported",
  "historyCopied",
  "clusterRestoreRequested",
  "topicRestoreRequested",
  "retentionResumeRequested",
  "mirrorAlterRequested",
  "producerIdsRequested",
  "usersAlterRequested",
  "aclsCreateRequested",
  "aclsDeleteRequested",
  "userManageRequested",
  "managedUserRemovalRequested",
  "quotasAlterRequested",
]);

/** The key of a postponed event. A damage report replaces the earlier reports about the same replica. */
const subjectOf = (event: Event): string =>
  event.kind === "damageReported" ? `${event.broker} ${partitionKey(event.report)}` : JSON.stringify(event);

/** The outcome of a write. `closed`: this controller is no longer active. */
type Written = "committed" | "closed" | { readonly refused: string };

/**
 * The controller's only event queue. It decides events, commits the changes, and only then responds. Events that arrive
 * during a write are decided together and share the next write. When the store rejects a write, the queue halves the
 * batch until the offending event is isolated, so that it does not block other events.
 */
export class DecisionQueue {
  readonly #committer: Committer;
  readonly #handlers: QueueHandlers;
  #state: State;
  #tasks: Task[] = [];
  #isRunning = false;
  #isClosed = false;
  /** The number of events that may share the next write. */
  #together = BATCH_MAX;
  /** Consecutive writes that the store rejected. */
  #refusals = 0;
  /** Events that the store rejected and that must not be lost, keyed by their content. */
  readonly #postponed = new Map<string, Task>();
  #postponedRetries = 0;
  #retry: Timer | null = null;
  #refusal: string | null = null;
  readonly #clock: Clock;

  constructor(committer: Committer, options: { clock: Clock; state: State; handlers: QueueHandlers }) {
    this.#committer = committer;
    this.#clock = options.clock;
    this.#state = options.state;
    this.#handlers = options.handlers;
  }

  /** The committed state. */
  get state(): State {
    return this.#state;
  }

  /** Why the store rejects an event that must not be lost; null when there is no such event. */
  get refusal(): string | null {
    return this.#refusal;
  }

  /** Sets the brokers' static configuration. It is not committed: every controller receives it from its host. */
  configure(staticConfig: ConfigMap): void {
    this.#state = { ...this.#state, staticConfig };
    this.review();
  }

  /** Like `configure`. */
  configureBackup(backupOptions: BackupOptions): void {
    this.#state = { ...this.#state, backupOptions };
    this.#reviewBackup();
  }

  /** Like `configure`. */
  configureTenancy(tenancy: Tenancy | null): void {
    this.#state = { ...this.#state, tenancy };
  }

  /** Re-evaluates every row against the current state. One pass, after all queued events, serves all callers. */
  review(): void {
    this.#tasks = this.#tasks.filter(({ event }) => event.kind !== "circumstancesChanged");
    this.submit({ kind: "circumstancesChanged" });
    this.reviewStoreUse();
  }

  /** Like `review`, but only for backup, restores, and topics that wait to become tiered. */
  reviewStoreUse(): void {
    this.#reviewBackup();
    if (!hasObjectStore(this.#state)) return;
    this.#tasks = this.#tasks.filter(({ event }) => event.kind !== "tieringReviewed");
    this.submit({ kind: "tieringReviewed" });
  }

  #reviewBackup(): void {
    const { backup, restore, backupOptions } = this.#state;
    if (backup === null && restore === null && backupOptions.settings === null) return;
    this.#tasks = this.#tasks.filter(({ event }) => event.kind !== "backupReviewed");
    this.submit({ kind: "backupReviewed" });
  }

  /** `done` gets the result once all changes that led to it are durable; null if this controller is inactive. */
  submit(event: Event, done: (answer: EventResult | null) => void = () => {}): void {
    if (this.#isClosed) {
      done(null);
      return;
    }
    if (event.kind === "damageReported") this.#dropPostponed(subjectOf(event));
    if (event.kind === "brokerRegistered" && this.#hasBacklog) {
      this.#tasks.splice(registrationPosition(this.#tasks, event.registration.brokerId), 0, { event, done });
    } else this.#tasks.push({ event, done });
    if (this.#isRunning) return;
    this.#isRunning = true;
    queueMicrotask(() => void this.#run());
  }

  /** Stops deciding events. Queued events get null as their result. */
  close(): void {
    this.#isClosed = true;
    this.#retry?.cancel();
    const tasks = [...this.#tasks, ...this.#postponed.values()];
    this.#postponed.clear();
    this.#tasks = [];
    for (const { done } of tasks) done(null);
  }

  get #isLarge(): boolean {
    return this.#state.holdings.partitionCount >= LARGE_PARTITIONS_MIN;
  }

  get #hasBacklog(): boolean {
    return this.#isLarge && this.#tasks.length >= BACKLOG_EVENTS_MIN;
  }

  async #run(): Promise<void> {
    try {
      while (this.#tasks.length > 0) {
        const rejections: RejectedElection[] = [];
        await this.#step(rejections);
        for (const rejection of rejections) this.#handlers.onElectionRejected?.(rejection);
        if (this.#tasks.length > 0) await nextTurn(this.#clock);
      }
    } catch (error) {
      this.close();
      this.#handlers.onFatal(error);
    } finally {
      this.#isRunning = false;
    }
  }

  /** Decides the next event, together with those after it that fit into the same write. */
  async #step(rejections: RejectedElection[]): Promise<void> {
    const collect = (rejection: RejectedElection): void => void rejections.push(rejection);
    const onElectionRejected = this.#handlers.onElectionRejected === undefined ? undefined : collect;
    const draft = { ...draftOf(this.#state), onElectionRejected };
    const changes: Change[] = [];
    const steps: Step[] = [];
    const answered: Answered[] = [];
    const endMs = this.#clock.monotonic() + (this.#hasBacklog ? BACKLOG_SLICE_MS : SLICE_MS);
    let isFull = false;
    let registrations = 0;
    while (!isFull && answered.length < this.#together) {
      const task = this.#tasks[answered.length];
      if (task === undefined) break;
      const { commits, answer } = decide(draft, task.event);
      if (commits.length > 1) {
        // Multiple commits must keep their order, so their event is decided alone, on the committed state.
        if (answered.length > 0) break;
        this.#tasks.shift();
        await this.#respondAfter(this.#commitEach(commits, task.event), [{ task, answer }]);
        return;
      }
      const [own = []] = commits;
      applyAll(draft, own);
      for (const change of own) changes.push(change);
      if (own.length > 0) steps.push({ event: task.event, changes: own });
      answered.push({ task, answer });
      isFull = own.some(({ kind }) => SINGLE_KINDS.includes(kind)) || this.#clock.monotonic() >= endMs;
      if (task.event.kind === "brokerRegistered" && this.#isLarge) isFull ||= ++registrations >= REGISTRATIONS_MAX;
    }
    this.#tasks.splice(0, answered.length);
    if (changes.length === 0) {
      for (const { task, answer } of answered) task.done(answer);
      return;
    }
    const written = await this.#respondAfter(this.#commit(changes, steps), answered);
    if (written === "committed") this.#together = Math.min(BATCH_MAX, this.#together * 2);
  }

  /** Returns `committed` only if every commit is durable. */
  async #commitEach(commits: readonly (readonly Change[])[], event: Event): Promise<Written> {
    for (const changes of commits) {
      const written = await this.#commit(changes, [{ event, changes }]);
      if (written !== "committed") return written;
    }
    return "committed";
  }

  async #respondAfter(writing: Promise<Written>, answered: readonly Answered[]): Promise<Written> {
    let written: Written = "closed";
    try {
      written = await writing;
    } finally {
      // Respond even if a commit throws, as on a permanent failure of the store: the sender must not wait forever.
      if (typeof written !== "object") {
        for (const { task, answer } of answered) task.done(written === "committed" ? answer : null);
      }
    }
    if (typeof written === "object") await this.#onRefused(answered, written.refused);
    return written;
  }

  /** The store rejected a write. At least one of its events is the cause. */
  async #onRefused(refused: readonly Answered[], reason: string): Promise<void> {
    this.#refusals++;
    const [first] = refused;
    if (refused.length > 1) {
      this.#together = Math.ceil(refused.length / 2);
      this.#tasks.unshift(...refused.map(({ task }) => task));
    } else if (first !== undefined) {
      if (ASKED.has(first.task.event.kind)) first.task.done({ kind: "notStored", reason });
      else this.#postpone(first.task, reason);
    }
    if (this.#refusals <= REFUSALS_AT_ONCE) return;
    await sleep(this.#clock, backoffMs(this.#refusals - REFUSALS_AT_ONCE, PAUSE_BACKOFF));
  }

  #dropPostponed(key: string): void {
    this.#postponed.get(key)?.done(NO_RESULT);
    if (this.#postponed.delete(key) && this.#postponed.size === 0) this.#refusal = null;
  }

  #postpone(task: Task, reason: string): void {
    const key = subjectOf(task.event);
    const isReplaced = ({ event }: Task): boolean => event.kind === "damageReported" && subjectOf(event) === key;
    if (this.#tasks.some(isReplaced)) return task.done(NO_RESULT);
    const earlier = this.#postponed.get(key);
    this.#refusal = reason;
    this.#postponed.set(key, {
      event: task.event,
      done(answer) {
        earlier?.done(answer);
        task.done(answer);
      },
    });
    this.#retry ??= this.#clock.after(backoffMs(this.#postponedRetries + 1, POSTPONED_BACKOFF), () => {
      this.#retry = null;
      const tasks = [...this.#postponed.values()];
      this.#postponed.clear();
      this.#postponedRetries += 1;
      for (const { event, done } of tasks) this.submit(event, done);
    });
  }

  async #commit(changes: readonly Change[], steps: readonly Step[]): Promise<Written> {
    assert(!this.#isClosed, "a closed queue commits nothing");
    checkInvariants(this.#state, changes);
    const expected = this.#state.version;
    const version: MetadataVersion = { ...expected, sequence: expected.sequence + 1 };
    const settled = await this.#committer.commit({ expected, version, changes });
    if (typeof settled === "object" && !this.#isClosed) return settled;
    if (settled !== "committed" || this.#isClosed) {
      const wasOpen = !this.#isClosed;
      this.close();
      if (settled === "deposed" && wasOpen) this.#handlers.onDeposed();
      return "closed";
    }
    this.#refusals = 0;
    if (this.#postponed.size === 0) {
      this.#refusal = null;
      this.#postponedRetries = 0;
    }
    const before = this.#state;
    this.#state = apply(before, changes, version);
    this.#handlers.onCommitted(changes, { before, after: this.#state, steps });
    return "committed";
  }
}
