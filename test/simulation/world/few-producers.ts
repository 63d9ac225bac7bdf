import { StatePool } from "../../../broker/client-state/state-pool.ts";
import {
  ProducerLimit as Original,
  PRODUCER_BYTES,
  type ProducerLimitPorts,
  type ProducingReplica,
} from "../../../broker/replication/producers/producer-limit.ts";
import { PRODUCERS_MAX } from "../mirror/mirror-plan.ts";

export * from "../../../broker/replication/producers/producer-limit.ts";

/** With `--with mirror`, a source can exceed a broker's memory for producers. A small heap would limit all state. */
export class ProducerLimit<Replica extends ProducingReplica> extends Original<Replica> {
  constructor(ports: ProducerLimitPorts<Replica>) {
    const owner = { freeBytes: () => Number.POSITIVE_INFINITY, onRejected() {} };
    super({ ...ports, pool: new StatePool("producers", PRODUCERS_MAX * PRODUCER_BYTES, owner) });
  }
}
