import type { TopicId } from "#base/ids.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { ControllerView } from "../../controller/view.ts";
import type { ClusterUpdate } from "../ports/cluster-overview.ts";

/** Collects what several commits have changed, so that reconcilers process only the affected resources. */
export class PendingUpdate {
  #isEverything = false;
  #hasBrokers = false;
  #hasAccess = false;
  readonly #topics = new Set<string>();
  readonly #partitionsOf = new Set<TopicId>();

  /** @param rows  the rows of one commit; null if anything may have changed. */
  add(rows: MetadataRows | null): void {
    this.#isEverything ||= rows === null || (rows.restore ?? rows.backup) !== undefined;
    if (rows === null) return;
    this.#hasBrokers ||= rows.brokers.length > 0 || rows.removedBrokers !== undefined;
    this.#hasAccess ||= rows.security !== undefined || rows.quotas !== undefined;
    for (const { name } of [...rows.topics, ...rows.deletions]) this.#topics.add(name);
    for (const { topicId } of rows.partitions) this.#partitionsOf.add(topicId);
  }

  toUpdate(view: ControllerView): ClusterUpdate {
    return {
      isEverything: this.#isEverything,
      topics: [...this.#topics],
      partitionsOf: [...this.#partitionsOf].flatMap((topicId) => view.topic(topicId)?.name ?? []),
      hasBrokers: this.#hasBrokers,
      hasAccess: this.#hasAccess,
    };
  }
}
