import { higherOffset, type Offset } from "#base/ids.ts";
import { syncingReplicas } from "#contract/removed-copies.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { Leadership } from "./leadership.ts";

/** The target of a reassignment is in sync, and includes the leader. */
export const isRemovalDue = ({ replicas, removing, isr, leader }: PartitionRow): boolean =>
  !removing.includes(leader) && replicas.every((id) => removing.includes(id) || isr.includes(id));

export const needsTargetSync = (row: PartitionRow): boolean =>
  row.awaitsSync === true || (row.removing.length > 0 && isRemovalDue(row));

/**
 * The last step of a reassignment, for one version of the partition's row: the target replicas sync the records that
 * are committed by now, and the leader reports that. The departing replicas take no part, because their disks may be
 * the reason for the reassignment. It runs before their removal, and again before they delete their data.
 */
export class TargetSync {
  readonly #controller: ControllerLink;
  readonly #leadership: Leadership;
  readonly #row: PartitionRow;
  readonly #end: Offset;
  #isDone = false;

  constructor(
    controller: ControllerLink,
    leadership: Leadership,
    partition: { row: PartitionRow; highWatermark: Offset },
  ) {
    this.#controller = controller;
    this.#leadership = leadership;
    this.#row = partition.row;
    // A new leader's high watermark may be behind that of the previous leader.
    this.#end = higherOffset(partition.highWatermark, leadership.epochStart);
  }

  cancel(): void {
    this.#isDone = true;
  }

  /** Requests the missing syncs, or reports that none is missing. */
  check(): void {
    if (this.#isDone) return;
    const { topicId, partition, leaderEpoch, partitionEpoch } = this.#row;
    const ends = syncingReplicas(this.#row).map((id) => this.#leadership.requestSync(id, this.#end));
    if (Math.min(...ends) < this.#end) return;
    this.#isDone = true;
    const report = { topicId, partition, leaderEpoch, missing: [], syncedEpoch: partitionEpoch };
    this.#controller.send({ type: "copyProgress", partitions: [report] });
  }
}
