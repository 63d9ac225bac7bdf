import type { FailedReplicas } from "./damage/failed-replicas.ts";
import type { BrokerId, TopicId } from "#base/ids.ts";
import type { DeletionRow } from "#contract/rows.ts";
import type { ControllerLink } from "./cluster-view.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import type { LogStore } from "./log-store.ts";
import type { ReplicaDirectories } from "./replica-directories.ts";
import type { ReplicaTable } from "./replica-table.ts";

interface DeletionsHost {
  readonly me: BrokerId;
  readonly controller: ControllerLink;
  readonly keeper: RecordKeeper;
  readonly isStopped: boolean;
}

interface DeletionsParts {
  readonly table: ReplicaTable;
  readonly directories: ReplicaDirectories;
  readonly failed: FailedReplicas;
}

/** Deletes this broker's data of deleted topics, and confirms each deletion to the controller. */
export class TopicDeletions {
  readonly #host: DeletionsHost;
  readonly #logs: LogStore;
  readonly #table: ReplicaTable;
  readonly #directories: ReplicaDirectories;
  readonly #failed: FailedReplicas;
  readonly #removals = new Map<TopicId, "running" | "done">();

  constructor(host: DeletionsHost, logs: LogStore, parts: DeletionsParts) {
    this.#host = host;
    this.#logs = logs;
    this.#table = parts.table;
    this.#directories = parts.directories;
    this.#failed = parts.failed;
  }

  onRow(row: DeletionRow): void {
    if (!row.waitingFor.includes(this.#host.me)) {
      this.#removals.delete(row.topicId);
      return void this.#host.keeper.deleteTopic(row.topicId);
    }
    const state = this.#removals.get(row.topicId);
    if (state === "done") this.#sayRemoved(row.topicId);
    if (state !== undefined) return;
    this.#removals.set(row.topicId, "running");
    void this.#removeTopic(row);
  }

  async #removeTopic({ topicId, name: topic }: DeletionRow): Promise<void> {
    const removals = this.#table.ofTopic(topicId).map((replica) => this.#directories.remove(replica));
    const logs = this.#logs;
    for (const name of logs.unopened(topicId)) this.#directories.enqueue(name, () => logs.removeUnopened(name));
    // A directory that is being opened is removed by that operation, and some may already be being removed.
    await Promise.all([...removals, ...this.#directories.completions(topic)]);
    this.#failed.forgetTopic(topicId);
    await this.#host.keeper.deleteTopic(topicId);
    this.#removals.set(topicId, "done");
    this.#sayRemoved(topicId);
  }

  #sayRemoved(topicId: TopicId): void {
    if (!this.#host.isStopped) this.#host.controller.send({ type: "topicRemoved", topicId });
  }
}
