import type { Offset } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type LogConfig, mustSync } from "../../storage/log-config.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { Leadership } from "./leadership.ts";
import { needsTargetSync, TargetSync } from "./target-sync.ts";

/**
 * A leader's report whether all in-sync replicas have synced what they acknowledged. The controller keeps the answer in
 * the partition's row (`synced`); the leader reports only what differs from the row. It also runs `TargetSync`.
 */
export class SyncedReport {
  readonly #controller: ControllerLink;
  #reported: boolean | null = null;
  #targetSync: TargetSync | null = null;

  constructor(controller: ControllerLink) {
    this.#controller = controller;
  }

  /** The last report may be lost, or was about an earlier row: the next one is sent in any case. */
  forget(): void {
    this.#reported = null;
    this.#targetSync?.cancel();
    this.#targetSync = null;
  }

  /** Reports if the row does not say what holds. */
  update(
    leadership: Leadership,
    partition: {
      readonly row: PartitionRow;
      readonly config: LogConfig;
      readonly highWatermark: Offset;
      readonly log: { readonly durableEnd: Offset };
    },
  ): void {
    const { row, config, highWatermark, log } = partition;
    if (needsTargetSync(row)) {
      this.#targetSync ??= new TargetSync(this.#controller, leadership, partition);
      this.#targetSync.check();
    }
    const mustBeSynced = mustSync(config);
    if (!mustBeSynced && !row.synced) {
      // The controller has ignored a report that arrived after syncing had ended, so the next one is news again.
      this.#reported = null;
      return;
    }
    const isSynced =
      mustBeSynced && log.durableEnd >= highWatermark && leadership.isReady && leadership.isEveryFollowerSynced();
    const isNews = isSynced ? !row.synced : row.synced && !mustBeSynced;
    if (!isNews || this.#reported === isSynced) return;
    this.#reported = isSynced;
    const { topicId, partition: index, leaderEpoch, partitionEpoch } = row;
    this.#controller.send({
      type: "synced",
      topicId,
      partition: index,
      leaderEpoch,
      partitionEpoch,
      synced: isSynced,
    });
  }
}
