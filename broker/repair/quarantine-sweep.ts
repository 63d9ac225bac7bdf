import type { PartitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { Quarantine } from "../storage/repair/quarantine.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { Task } from "../tasks/task.ts";

const SWEEP_MS = 60_000;

export interface SweepHost {
  readonly tasks: Scheduler;
  readonly replicas: Pick<ReplicaManager, "me" | "getByName">;
  readonly cluster: Pick<ClusterView, "partition"> & { topicByName(name: string): TopicRow | undefined };
  readonly quarantine: Quarantine;
  onBug(error: unknown): void;
}

/** Deletes the quarantined copies of replicas that are intact and in sync again. Idle while there are no copies. */
export class QuarantineSweep {
  readonly #host: SweepHost;
  readonly #task: Task;
  #isStarted = false;

  constructor(host: SweepHost) {
    this.#host = host;
    this.#task = host.tasks.add({ step: () => this.#sweep(), onError: (error) => host.onBug(error) });
  }

  /** To be called once the broker has the metadata. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    const { quarantine } = this.#host;
    quarantine.onKept = () => this.#task.wakeWithin(SWEEP_MS);
    quarantine.folders().then(
      (folders) => folders.length > 0 && this.#task.wakeWithin(SWEEP_MS),
      (error: unknown) => this.#host.onBug(error),
    );
  }

  async #sweep(): Promise<void> {
    const { quarantine } = this.#host;
    for (const folder of await quarantine.folders()) {
      if (this.#host.tasks.isStopped) return;
      if (this.#isRepaired(folder)) await quarantine.release(folder);
      else this.#task.wakeWithin(SWEEP_MS);
    }
  }

  #isRepaired(folder: string): boolean {
    const { replicas, cluster } = this.#host;
    const dash = folder.lastIndexOf("-");
    const [name, partition] = [folder.slice(0, dash), Number(folder.slice(dash + 1)) as PartitionIndex];
    const topic = cluster.topicByName(name);
    const row = topic && cluster.partition(topic.topicId, partition);
    if (row?.replicas.includes(replicas.me) !== true) return true;
    const report = replicas.getByName(name, partition)?.damageReport;
    return report?.ranges.length === 0 && report.failure === undefined && row.isr.includes(replicas.me);
  }
}
