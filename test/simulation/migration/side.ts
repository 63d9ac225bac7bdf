import type { TopicRow } from "#contract/rows.ts";
import { AdminClient } from "../../../client/admin/admin-client.ts";
import { directDial } from "../../../client/network/dial.ts";
import { Faults } from "../faults.ts";
import { Facts } from "../oracle/facts.ts";
import { MetadataOracle } from "../oracle/metadata-oracle.ts";
import { SimulatedClient } from "../workload.ts";
import { clientPortsOf, type ResponseFilter } from "../world/client-ports.ts";
import { SimulatedCluster } from "../world/cluster.ts";
import { SimulatedNetwork } from "../world/network.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scheduler } from "../world/scheduler.ts";
import { CommittedLogs } from "./committed-logs.ts";
import { brokerConfigOf, type MigrationPlan } from "./plan.ts";

interface Shared {
  readonly scheduler: Scheduler;
  readonly plan: MigrationPlan;
  /** These get the same numbers in both networks. */
  readonly hosts: readonly string[];
  readonly trace: ((text: string) => void) | null;
}

/** The source or the target: a cluster of three brokers with the ordinary faults. */
export class Side {
  readonly name: "source" | "target";
  readonly cluster: SimulatedCluster;
  readonly clients: SimulatedClient;
  readonly faults: Faults;
  readonly logs: CommittedLogs;
  /** The topics that exist, by name. */
  readonly topics = new Map<string, TopicRow>();
  onTopic: (row: TopicRow, before: TopicRow | undefined) => void = () => {};

  constructor(name: Side["name"], { scheduler, plan, hosts, trace }: Shared, random: SeededRandom) {
    this.name = name;
    const config = brokerConfigOf(random);
    const oracle = new MetadataOracle(new Facts(() => scheduler.nowUs / 1000, config), () => scheduler.nowUs);
    oracle.stopChecking();
    oracle.onChange = (change) => {
      if (change.kind === "topicDeleted") this.topics.delete(oracle.facts.nameOf(change.row.topicId));
      if (change.kind !== "topic") return;
      this.onTopic(change.row, this.topics.get(change.row.name));
      this.topics.set(change.row.name, change.row);
    };
    const network = new SimulatedNetwork(scheduler, random.split("network"));
    const hostNumbers = hosts.map((host) => network.addHost(host));
    this.cluster = new SimulatedCluster(
      { scheduler, network, oracle, random: random.split("cluster") },
      { brokerCount: 3, machineOf: [0, 1, 2], config, clusterId: random.id() },
    );
    this.cluster.trace = trace && ((text) => trace(`${name} ${text}`));
    const volatileTopic = name === "source" ? plan.scratch : { ...plan.scratch, name: "local" };
    const workload = { topics: [plan.orders, plan.payments], volatileTopic, intervalMs: 0, hasDeletions: false };
    this.clients = new SimulatedClient(this.cluster, workload, random.split("clients"));
    this.clients.hosts.push(...hostNumbers);
    this.faults = new Faults(this.cluster, this.clients, random.split("faults"));
    this.logs = new CommittedLogs(this.cluster, [plan.orders, plan.payments, plan.scratch]);
  }

  start(): void {
    this.cluster.startController(0);
    for (const slot of this.cluster.brokers) this.cluster.startBroker(slot);
  }

  adminOf(process: SimulatedProcess, filter?: ResponseFilter): AdminClient {
    return new AdminClient({
      name: `the ${this.name}`,
      brokers: this.cluster.bootstrap.map(({ host, port }) => `${host}:${port}`),
      dial: directDial,
      security: { clientId: process.name },
      ports: clientPortsOf({ network: this.cluster.network, process, filter }),
      close() {},
    });
  }
}
