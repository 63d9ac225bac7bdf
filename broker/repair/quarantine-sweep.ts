import type { PartitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { Quarantine } from "../storage/repair/quarantine.ts";
import type { Scheduler } from "../tasks/scheduler.ts";

const SWEEP_MS = 60_000;

export interface SweepHost {
  readonly tasks: Scheduler;
  readonly replicas: Pick<ReplicaManager, "me" | "getByName">;
  readonly cluster: Pick<ClusterView, "partition"> & { topicByName(name: string): TopicRow | undefined };
  readonly quarantine: Quarantine;
  onBug(error: unknown): void;
}

/** Deletes the quarantined copies of replicas that are intact and in sync again. Idle while there are no copies. */
export function startQuarantineSweep(host: SweepHost): void {
  const { tasks, quarantine, onBug } = host;
  const task = tasks.add({ step: sweep, onError: onBug });
  quarantine.onKept = () => task.wakeWithin(SWEEP_MS);
  quarantine.folders().then((folders) => folders.length > 0 && task.wakeWithin(SWEEP_MS), onBug);

  async function sweep(): Promise<void> {
    for (const folder of await quarantine.folders()) {
      if (tasks.isStopped) return;
      if (isRepaired(host, folder)) await quarantine.release(folder);
      else task.wakeWithin(SWEEP_MS);
    }
  }
}

function isRepaired({ replicas, cluster }: SweepHost, folder: string): boolean {
  const dash = folder.lastIndexOf("-");
  const [name, partition] = [folder.slice(0, dash), Number(folder.slice(dash + 1)) as PartitionIndex];
  const topic = cluster.topicByName(name);
  const row = topic && cluster.partition(topic.topicId, partition);
  if (row?.replicas.includes(replicas.me) !== true) return true;
  const report = replicas.getByName(name, partition)?.damageReport;
  return report?.ranges.length === 0 && report.failure === undefined && row.isr.includes(replicas.me);
}
