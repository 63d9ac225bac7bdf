import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** Share of the seeds in which an administrator demotes brokers. */
const ACTIVE_SHARE = 0.3;

/** An administrator demotes and reinstates arbitrary brokers during the other faults, sometimes several at once. */
export class RequestedDemotions {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #random: SeededRandom;
  #isOver = false;

  constructor(cluster: SimulatedCluster, client: SimulatedClient, random: SeededRandom) {
    this.#cluster = cluster;
    this.#client = client;
    this.#random = random;
  }

  start(): void {
    if (this.#random.chance(ACTIVE_SHARE)) this.#next();
  }

  /** From now on the administrator only ends the requested demotions. Automatic demotions must end by themselves. */
  stop(): void {
    this.#isOver = true;
  }

  #next(): void {
    const random = this.#random;
    for (const { id: broker, demotion } of this.#cluster.oracle.facts.registry.values()) {
      if (demotion?.reason === "Requested") {
        if (this.#isOver || random.chance(0.25)) this.#client.admin({ kind: "demoteBroker", broker, isDemoted: false });
      } else if (!this.#isOver && random.chance(0.08)) {
        this.#client.admin({ kind: "demoteBroker", broker, isDemoted: true, isForced: random.chance(0.5) });
      }
    }
    this.#cluster.scheduler.after(random.between(10, 2000) * 1000, null, () => this.#next());
  }
}
