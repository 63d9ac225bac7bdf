import { ReplicaWrites as Original } from "../../../broker/replication/replica-writes.ts";

export * from "../../../broker/replication/replica-writes.ts";

export class ReplicaWrites extends Original {
  override appendEnd(...args: Parameters<Original["appendEnd"]>): ReturnType<Original["appendEnd"]> {
    const { mirror } = this;
    this.mirror = null;
    const result = super.appendEnd(...args);
    this.mirror = mirror;
    return result;
  }
}
