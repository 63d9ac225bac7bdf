import { until } from "#testing/until.ts";
import { SHARED_ROWS_MAX } from "../../../operator/hosting/cluster-size.ts";
import { RENEW_PASSWORD_ANNOTATION } from "../../../operator/specs/naming.ts";
import { PlayedCluster } from "../../harness/played-cluster/played-cluster.ts";
import type { Venue } from "../../harness/played-cluster/venue.ts";
import { NAMESPACE, Namespace } from "./namespace.ts";

/** One of this many Clusters is large enough for its controller to move to a thread. */
export const CYCLES_PER_LARGE_CLUSTER = 4;
const KINDS = ["Topic", "User"] as const;

const startCluster = (venue: Venue, name: string, brokers: number): Promise<PlayedCluster> =>
  PlayedCluster.start(venue, {
    namespace: NAMESPACE,
    name,
    brokers,
    spec: { security: "Secure", topicDeletionDelay: "0s" },
  });

/** Creates, changes and deletes Clusters, Topics and Users. The brokers are simulated. */
export class Churn {
  readonly namespace: Namespace;
  readonly #venue: Venue;
  /** This Cluster outlives all cycles, so its controller and its reconciler must not grow either. */
  readonly #permanent: PlayedCluster;

  private constructor(venue: Venue, permanent: PlayedCluster) {
    this.namespace = new Namespace(venue);
    this.#venue = venue;
    this.#permanent = permanent;
  }

  static async start(venue: Venue): Promise<Churn> {
    return new Churn(venue, await startCluster(venue, "permanent", 3));
  }

  async cycle(number: number): Promise<void> {
    await Promise.all([this.#usePermanent(number), this.#useTemporary(number), this.#useMissing(number)]);
    await this.namespace.collectGarbage();
    this.#confirmDeletions();
  }

  /** Waits until the topics and users of all deleted resources are deleted. */
  async settle(): Promise<void> {
    await until("the operator has deleted all topics and users", () => {
      this.#confirmDeletions();
      const { topics, deletions, security } = this.#permanent.image.snapshot();
      const pending = deletions.filter(({ waitingFor }) => waitingFor.length > 0);
      return ![...topics, ...pending, ...(security?.users ?? [])].some(({ name }) => name.startsWith("app-"));
    });
    await this.namespace.collectGarbage();
  }

  stop(): Promise<void> {
    return this.#permanent.stop();
  }

  async #usePermanent(number: number): Promise<void> {
    const [name, cluster] = [`app-${number}`, this.#permanent];
    await this.#create(name, cluster.shape);
    await this.#whenServed(name);
    await this.namespace.patch("User", name, { metadata: { annotations: { [RENEW_PASSWORD_ANNOTATION]: name } } });
    await this.namespace.patch("Topic", name, { spec: { partitions: 4, config: { "retention.ms": "60000" } } });
    await until(`topic ${name} has 4 partitions`, () => cluster.image.topicByName(name)?.partitionCount === 4);
    const broker = cluster.brokers[number % cluster.brokers.length]!;
    await broker.die();
    await broker.start();
    await cluster.whenTold();
    await this.#delete(name);
  }

  async #useTemporary(number: number): Promise<void> {
    const name = `temporary-${number}`;
    const cluster = await startCluster(this.#venue, name, 1);
    try {
      await this.#create(name, cluster.shape, number % CYCLES_PER_LARGE_CLUSTER === 0 ? SHARED_ROWS_MAX + 1 : 2);
      await this.#whenServed(name);
      // The Cluster is deleted while the operator is still confirming that its Topic and User are gone.
      await this.#delete(name);
      await this.namespace.delete("Cluster", name);
    } finally {
      await cluster.stop();
    }
  }

  /** The Cluster of these resources never exists. */
  async #useMissing(number: number): Promise<void> {
    const name = `missing-${number}`;
    await this.#create(name, { name });
    for (const kind of KINDS) await this.namespace.whenReady(kind, name, { reason: "ClusterNotFound" });
    await this.#delete(name);
  }

  async #create(name: string, cluster: { name: string }, partitions = 2): Promise<void> {
    const clusterRef = { name: cluster.name };
    const access = [{ topics: [name], groups: [name], roles: ["Producer", "Consumer"] }];
    await this.namespace.create("Topic", name, { clusterRef, partitions });
    await this.namespace.create("User", name, { clusterRef, access });
  }

  async #whenServed(name: string): Promise<void> {
    await this.namespace.whenReady("Topic", name, { reason: "Serving" });
    await this.namespace.whenReady("User", name, { reason: "InForce" });
  }

  async #delete(name: string): Promise<void> {
    for (const kind of KINDS) await this.namespace.delete(kind, name);
  }

  #confirmDeletions(): void {
    const { image, brokers } = this.#permanent;
    for (const { topicId, waitingFor } of image.deletions()) {
      for (const id of waitingFor) brokers[id]?.send({ type: "topicRemoved", topicId });
    }
  }
}
