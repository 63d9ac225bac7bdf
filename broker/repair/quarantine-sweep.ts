import type { Clock, Timer } from "#base/clock.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { Quarantine } from "../storage/repair/quarantine.ts";

const SWEEP_MS = 60_000;

export interface SweepHost {
  readonly replicas: Pick<ReplicaManager, "me" | "getByName">;
  readonly cluster: Pick<ClusterView, "partition"> & { topicByName(name: string): TopicRow | undefined };
  readonly quarantine: Quarantine;
  onBug(error: unknown): void;
}

/** Deletes the quarantined copies of replicas that are intact and in sync again. Idle while there are no copies. */
export class QuarantineSweep {
  readonly #clock: Clock;
  readonly #host: SweepHost;
  #timer: Timer | null = null;
  #isStarted = false;
  #isStopped = false;

  constructor(clock: Clock, host: SweepHost) {
    this.#clock = clock;
    this.#host = host;
  }

  /** To be called once the broker has the metadata. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    const { quarantine } = this.#host;
    quarantine.onKept = () => this.#schedule();
    quarantine.folders().then(
      (folders) => folders.length > 0 && this.#schedule(),
      (error: unknown) => this.#host.onBug(error),
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#clock.after(SWEEP_MS, () => {
      this.#timer = null;
      this.#sweep().catch((error: unknown) => this.#host.onBug(error));
    });
  }

  async #sweep(): Promise<void> {
    const { quarantine } = this.#host;
    for (const folder of await quarantine.folders()) {
      if (this.#isStopped) return;
      if (this.#isRepaired(folder)) await quarantine.release(folder);
      else this.#schedule();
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
