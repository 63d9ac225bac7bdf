import { SharePartitionState as Original } from "../../../broker/groups/share/delivery/share-partition-state.ts";

export * from "../../../broker/groups/share/delivery/share-partition-state.ts";

export class SharePartitionState extends Original {
  static override restored(...stored: Parameters<typeof Original.restored>): Original {
    return Object.setPrototypeOf(Original.restored(...stored), SharePartitionState.prototype);
  }

  override acquire(...[lock, ...rest]: Parameters<Original["acquire"]>) {
    const given = super.acquire(lock, ...rest);
    const deliveriesMax = 5;
    this.settle(this.release(lock.memberId, deliveriesMax), { isStored: true, nowMs: 0, deliveriesMax });
    return given;
  }
}
