import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerEpoch, type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { BackupReport, RestoreProgress } from "#contract/backup-control.ts";
import type { BackupProgress, Problem } from "#contract/backup.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { BackupStatuses } from "#contract/controller-status.ts";
import type { DecisionQueue } from "../commits/decision-queue.ts";
import type { CopiedHistory } from "../machine/backup/restore-end.ts";
import type { Event } from "../machine/events.ts";
import type { SessionHolder } from "../sessions/session.ts";
import { BackupFlushes } from "./backup-flushes.ts";
import { backupStatusOf, type Reported, restoreStatusOf } from "./backup-status.ts";

/** Receives the brokers' reports of backup and restore. It stores none of them: brokers repeat them. */
export class BackupReports {
  readonly flushes: BackupFlushes;
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  readonly #queue: DecisionQueue;
  readonly #stages = new Map<string, { broker: BrokerId; epoch: BrokerEpoch; report: RestoreProgress }>();
  #copied: CopiedHistory = new Map();
  #progress: BackupProgress | null = null;
  #rejection: Problem | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, queue: DecisionQueue) {
    this.flushes = new BackupFlushes(ports);
    this.#ports = ports;
    this.#queue = queue;
  }

  onReport({ broker, epoch }: SessionHolder, report: BackupReport): void {
    if (report.type === "backupProgress") this.#onProgress(report.progress);
    else if (report.type === "backupFlushed") this.flushes.onFlushed(report);
    else if (report.type === "restoreProgress") {
      this.#stages.set(`${broker} ${report.stage}`, { broker, epoch, report });
    } else if (report.type === "historyCopied") {
      const leaderEpochs = new Map(report.partitions.map((one) => [partitionKey(one), one.leaderEpoch]));
      this.#copied = new Map(this.#copied).set(broker, { brokerEpoch: epoch, leaderEpochs });
      this.#submit({ kind: "historyCopied", copied: this.#copied });
    } else this.#submit({ kind: "backupReported", broker, report, nowMs: Math.floor(this.#ports.clock.now()) });
  }

  /** A new coordinator knows no window until it can read the store. */
  #onProgress(progress: BackupProgress): void {
    if (progress.generation !== this.#queue.state.backup?.generation) return;
    const known = this.#progress?.generation === progress.generation ? this.#progress.window : null;
    this.#progress = { ...progress, window: progress.window ?? known };
  }

  /** Keeps the reason why a restore point was rejected, until the next one is offered. */
  onOffered(response: AdminResponse): void {
    if (response.kind !== "offerRestore" && response.kind !== "failed") return;
    const reason = response.kind === "failed" ? "MetadataNotStored" : (response.reason ?? "");
    const message = response.errorMessage ?? "";
    const isRejected = response.errorCode === kafkaErrors.POLICY_VIOLATION;
    if (isRejected && message !== this.#rejection?.message) {
      this.#ports.logger.error("restore point rejected", { reason: message });
    }
    this.#rejection = isRejected ? { reason, message } : null;
  }

  /** Costs by the number of topics in a cluster with a backup or a restore. */
  status(): BackupStatuses {
    const { state } = this.#queue;
    const current = [...this.#stages.values()].filter(({ broker, epoch }) => {
      const record = state.brokers.get(broker);
      return record?.epoch === epoch && !record.isFenced;
    });
    const reported: Reported = {
      progress: this.#progress,
      rejection: this.#rejection,
      stages: current.sort((a, b) => a.broker - b.broker),
      nowMs: this.#ports.clock.now(),
    };
    const [backup, restore] = [backupStatusOf(state, reported), restoreStatusOf(state, reported)];
    return {
      ...(backup === null ? {} : { backup }),
      ...(restore === null ? {} : { restore }),
      ...(backup === null && state.backup !== null && { disabledBackup: { generation: state.backup.generation } }),
    };
  }

  /** A topic's restore may end with a report, and the topic may then become tiered. */
  #submit(event: Event): void {
    const queue = this.#queue;
    const before = queue.state;
    queue.submit(event, () => {
      if (queue.state === before) return;
      queue.reviewStoreUse();
      if (queue.state.topics.values().some(({ restore }) => restore !== undefined)) return;
      this.#copied = new Map();
      this.#stages.clear();
    });
  }
}
