import {
  ProducerLimit as Original,
  type ProducerLimitPorts,
  type ProducingReplica,
} from "../../../broker/replication/producers/producer-limit.ts";
import { withOverride } from "./with-override.ts";

export * from "../../../broker/replication/producers/producer-limit.ts";

export class ProducerLimit<Replica extends ProducingReplica> extends Original<Replica> {
  constructor(ports: ProducerLimitPorts<Replica>) {
    super({ ...ports, replicas: () => Array.from(ports.replicas(), (one) => withOverride(one, { mirror: null })) });
  }
}
