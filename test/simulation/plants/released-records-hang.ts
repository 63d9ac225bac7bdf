import { recordStates } from "../../../broker/groups/share/delivery/record-runs-state.ts";
import { SharePartitionState as Original } from "../../../broker/groups/share/delivery/share-partition-state.ts";

export * from "../../../broker/groups/share/delivery/share-partition-state.ts";

export class SharePartitionState extends Original {
  static override restored(...stored: Parameters<typeof Original.restored>): Original {
    return Object.setPrototypeOf(Original.restored(...stored), SharePartitionState.prototype);
  }

  override settle(...[changes, as]: Parameters<Original["settle"]>) {
    const ended = changes.filter(({ deliveryState }) => deliveryState !== recordStates.available);
    super.settle(ended, as);
  }
}
