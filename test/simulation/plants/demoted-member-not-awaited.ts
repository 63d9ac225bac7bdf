import { nextHighWatermark } from "../../../broker/replication/leader/high-watermark.ts";
import { Leadership as Original } from "../../../broker/replication/leader/leadership.ts";

/** Raises the high watermark directly, because an assertion of the leader would catch the bug before the oracle. */
export class Leadership extends Original {
  constructor(...[ports, partition]: ConstructorParameters<typeof Original>) {
    super(ports, partition);
    this.advance = () => {
      super.advance();
      const { row, highWatermark: previous } = partition;
      const members = row.isr.filter((id) => id === ports.me || ports.cluster.broker(id)?.demotion === undefined);
      if (members.length === row.isr.length) return;
      const next = nextHighWatermark({ previous, members, isrSize: row.isr.length, minIsr: row.minIsr }, this);
      if (next > previous) partition.raiseHighWatermark(next);
    };
  }
}
