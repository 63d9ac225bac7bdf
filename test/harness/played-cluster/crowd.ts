import { until } from "../kubernetes/shell.ts";
import type { ControlPlane } from "./control-plane.ts";
import { type ClusterShape, PlayedCluster } from "./played-cluster.ts";
import { timeTopic } from "./topic-resources.ts";
import { loseBroker } from "./trials.ts";
import { forNumbers, type Venue } from "./venue.ts";

/** The memory of an operator that is enough for a hundred small Clusters, and not for a huge one beside them. */
export const CROWD_MEBIBYTES = 256;

/** Many small Clusters on one operator, each with three played brokers and a Topic. */
export class Crowd {
  readonly clusters: PlayedCluster[] = [];
  readonly #venue: Venue;
  #turns = 0;

  constructor(venue: Venue) {
    this.#venue = venue;
  }

  async start(count: number, shape: Omit<ClusterShape, "name" | "brokers">): Promise<void> {
    await forNumbers(count, async (number) => {
      const cluster = await PlayedCluster.start(this.#venue, { ...shape, name: `small-${number}`, brokers: 3 });
      this.clusters.push(cluster);
      await timeTopic(this.#venue, cluster.shape, cluster.shape.name);
    });
  }

  /** Kills a broker in each of the next clusters. @returns milliseconds until the others knew the new leaders. */
  failOver(count: number): Promise<number[]> {
    return this.#byTurns(count, (cluster) => loseBroker(cluster, 1));
  }

  /** Gives each of the next clusters a Topic. @returns milliseconds until it was Ready. */
  addTopics(count: number): Promise<number[]> {
    return this.#byTurns(count, ({ shape }) => timeTopic(this.#venue, shape, `further-${this.#turns}`));
  }

  /** Kills the active operator. @returns milliseconds from the standby's Lease until every broker is registered. */
  async loseOperator(plane: ControlPlane): Promise<number> {
    await (await plane.active()).end("SIGKILL");
    await plane.active();
    const heldAtMs = performance.now();
    const brokers = this.clusters.flatMap((cluster) => cluster.brokers);
    await until("all brokers are registered again", () => brokers.every(({ isRegistered }) => isRegistered));
    const tookMs = performance.now() - heldAtMs;
    await this.check({ controllers: 2 });
    return tookMs;
  }

  /** @throws Error when a cluster has had another number of controllers, or is not whole. */
  async check({ controllers }: { controllers: number }): Promise<void> {
    for (const cluster of this.clusters) {
      const epoch = cluster.image.version?.controllerEpoch;
      if (epoch !== controllers) throw new Error(`Cluster ${cluster.shape.name} has had ${epoch} controllers`);
      await cluster.check();
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.clusters.map((cluster) => cluster.stop()));
  }

  async #byTurns(count: number, time: (cluster: PlayedCluster) => Promise<number>): Promise<number[]> {
    const times: number[] = [];
    while (times.length < count) times.push(await time(this.clusters[this.#turns++ % this.clusters.length]!));
    return times.sort((a, b) => a - b);
  }
}
