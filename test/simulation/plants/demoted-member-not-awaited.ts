import { Leadership as Original } from "../../../broker/replication/leader/leadership.ts";

export class Leadership extends Original {
  constructor(...[ports, partition]: ConstructorParameters<typeof Original>) {
    super(ports, partition);
    this.ackedEndOf = (broker) =>
      super.ackedEndOf(ports.cluster.broker(broker)?.demotion === undefined ? broker : ports.me);
  }
}
