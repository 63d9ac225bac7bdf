import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Loads } from "#contract/load.ts";
import type { StorageVerdict } from "#contract/tenant-storage.ts";
import type { DecisionQueue } from "../commits/decision-queue.ts";
import { budgetBytesOf, revisedBudgets, type StorageSample, storedVerdictOf } from "../machine/storage-budget.ts";
import { tenantLoadsOf } from "./tenant-loads.ts";

const INTERVAL_MS = 1000;
/** A large cluster is checked less often. */
const PARTITIONS_PER_SECOND_MAX = 20_000;
/** Sizes alone relax a verdict only after this time, so that a small budget cannot cause a commit every second. */
const HOLD_MS = 10_000;
/** From this fraction of a budget on, brokers are asked for their sizes more often. */
const NEAR_FRACTION = 0.8;

const MESSAGES: { readonly [Verdict in StorageVerdict]: string } = {
  ok: "storage budget no longer limits a tenant's writes",
  throttled: "storage budget nearly used: throttling a tenant's writes",
  exceeded: "storage budget exceeded: rejecting a tenant's writes",
};

interface BudgetLinks {
  readonly queue: Pick<DecisionQueue, "state" | "submit">;
  readonly loads: Pick<Loads, "partition">;
}

/** Compares the sizes that brokers report with the tenants' storage budgets, and has new verdicts stored. */
export class StorageBudgets {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: BudgetLinks;
  /** By namespace: when the hold of its latest verdict ends. */
  readonly #heldUntilMs = new Map<string, number>();
  #dueAtMs = Number.NEGATIVE_INFINITY;
  #isSubmitting = false;
  /** False once a check has found neither a budget nor a verdict. A previous controller may have left verdicts. */
  #mayHaveVerdicts = true;
  #isNear = false;

  constructor(ports: { clock: Clock; logger: Logger }, links: BudgetLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  /** Whether a tenant is near its budget, or above it. */
  get isNear(): boolean {
    return this.#isNear;
  }

  /** Called with every heartbeat of the controller. */
  tick(): void {
    const { state } = this.#links.queue;
    const hasBudget = state.tenancy?.limits.some(({ maxStorageBytes }) => maxStorageBytes !== undefined) === true;
    const nowMs = this.#clock.monotonic();
    if (!(hasBudget || this.#mayHaveVerdicts) || this.#isSubmitting || nowMs < this.#dueAtMs) return;
    this.#dueAtMs = nowMs + Math.max(INTERVAL_MS, (1000 * state.holdings.partitionCount) / PARTITIONS_PER_SECOND_MAX);
    const samples = this.#measure(nowMs);
    const isCurrent = revisedBudgets(state, samples).length === 0;
    this.#mayHaveVerdicts = hasBudget || !isCurrent;
    if (!isCurrent) this.#submit(samples);
  }

  #measure(nowMs: number): Map<string, StorageSample> {
    const { state } = this.#links.queue;
    for (const [namespace, untilMs] of this.#heldUntilMs) if (untilMs <= nowMs) this.#heldUntilMs.delete(namespace);
    const loads = tenantLoadsOf(state, this.#links.loads, (tenant) => budgetBytesOf(state, tenant) !== undefined);
    const samples = new Map<string, StorageSample>();
    this.#isNear = false;
    for (const [namespace, { knownBytes, isComplete }] of loads) {
      samples.set(namespace, { knownBytes, isConclusive: isComplete && !this.#heldUntilMs.has(namespace) });
      this.#isNear ||= knownBytes > NEAR_FRACTION * budgetBytesOf(state, namespace)!;
    }
    return samples;
  }

  /** If the store rejects the commit, the next check repeats it. */
  #submit(samples: ReadonlyMap<string, StorageSample>): void {
    const { queue } = this.#links;
    const { state } = queue;
    const before = Array.from(state.usages.keys(), (tenant) => [tenant, storedVerdictOf(state, tenant)] as const);
    this.#isSubmitting = true;
    queue.submit({ kind: "storageMeasured", samples }, () => {
      this.#isSubmitting = false;
      for (const [tenant, earlier] of before) {
        const verdict = storedVerdictOf(queue.state, tenant);
        if (verdict === earlier) continue;
        this.#heldUntilMs.set(tenant, this.#clock.monotonic() + HOLD_MS);
        const fields = { usedBytes: samples.get(tenant)?.knownBytes, budgetBytes: budgetBytesOf(queue.state, tenant) };
        this.#logger[verdict === "ok" ? "info" : "warn"](MESSAGES[verdict], { tenant, ...fields });
      }
    });
  }
}
