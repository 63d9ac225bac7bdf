import { isDeepStrictEqual } from "node:util";
import { httpNetwork } from "#adapters/http-network.ts";
import { ask } from "#adapters/http-question.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { type Credentials, credentialsOf } from "#adapters/tls/credentials.ts";
import { ProcessTls } from "#adapters/tls/process-tls.ts";
import { tokensOf } from "#adapters/token-match.ts";
import { every, type Timer } from "#base/clock.ts";
import { type BrokerId, brokerId, partitionKey } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { isNewer, type MetadataRows, type PartitionRow } from "#contract/rows.ts";
import type { MetadataImage } from "../../../broker/control/metadata-image.ts";
import type { ClusterName } from "../../../operator/ports/cluster-control.ts";
import type { KubernetesObject } from "../../../operator/ports/kubernetes.ts";
import { certificateInSecret, secretText } from "../../../operator/specs/certificates.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { customResource } from "../custom-resource.ts";
import { until } from "../kubernetes/shell.ts";
import { PlayedBroker, type Stage } from "./played-broker.ts";
import { PlayedLeaders } from "./played-leaders.ts";
import { createTopics, type TopicsShape } from "./played-topics.ts";
import { SharedImage } from "./shared-image.ts";
import { call, type Venue } from "./venue.ts";

const STEP_MS = 10;
const STATUS_BYTES_MAX = 2 ** 29;
const STARTED_AT_ONCE = 10;

export interface ClusterShape extends ClusterName {
  readonly brokers: number;
  /** `spec.config` */
  readonly config?: Readonly<Record<string, string>>;
  /** Further fields of `spec`. */
  readonly spec?: object;
}

/** A Cluster resource whose brokers this program plays, with the token and the certificate that the operator made. */
export class PlayedCluster {
  readonly shape: ClusterShape;
  readonly brokers: readonly PlayedBroker[];
  readonly leaders: PlayedLeaders;
  /** The newest metadata that has reached any broker. */
  readonly image: MetadataImage;
  /** Brokers that the controller has fenced while their process ran. */
  readonly wronglyLost = new Set<BrokerId>();
  /** No trial degrades a broker, so every demotion is wrong. */
  readonly #demotions = new Set<string>();
  readonly #plane: Venue;
  readonly #path: string;
  readonly #token: string;
  readonly #credentials: Credentials;
  readonly #steps: Timer;

  private constructor(plane: Venue, shape: ClusterShape, secrets: Record<"token" | "tls", KubernetesObject>) {
    this.#plane = plane;
    this.shape = shape;
    this.#path = `/clusters/${shape.namespace}/${shape.name}`;
    this.#token = secretText(secrets.token, "current") ?? "";
    const current = credentialsOf(certificateInSecret(secrets.tls)!, Date.now());
    this.#credentials = current;
    const { tls, startTls } = new ProcessTls({ current }, { logger: silent, allowsPlaintext: () => false });
    const tokens = tokensOf(() => [this.#token]);
    const stage: Stage = {
      host: plane.host,
      network: httpNetwork(tokens, { tls }),
      startTls,
      metadata: new SharedImage((rows) => this.#onChange(rows)),
      service: () => ({ ...plane.service(), path: this.#path }),
    };
    this.image = stage.metadata.image;
    this.brokers = Array.from({ length: shape.brokers }, (_, id) => new PlayedBroker(brokerId(id), stage));
    this.leaders = new PlayedLeaders(this.image, this.brokers);
    this.#steps = every(nodeClock, STEP_MS, () => this.leaders.step());
  }

  /** Applies the Cluster; resolves when all of its brokers are registered. */
  static async start(plane: Venue, shape: ClusterShape): Promise<PlayedCluster> {
    const { namespace, name, brokers: replicas, config = {} } = shape;
    const spec = { replicas, security: "Open", config, storage: { size: "1Gi" }, ...shape.spec };
    const body = customResource("Cluster", { name }, spec);
    await call(plane, { method: "POST", path: `/apis/tidemark.dev/v1alpha1/namespaces/${namespace}/clusters`, body });
    const secret = async (secretName: string): Promise<KubernetesObject> => {
      const path = `/api/v1/namespaces/${namespace}/secrets/${secretName}`;
      const read = () => plane.client.request({ method: "GET", path, timeoutMs: 30_000 });
      await until(`the operator has made Secret ${secretName}`, async () => (await read()).status === 200);
      return (await read()).body as KubernetesObject;
    };
    const secrets = { token: await secret(namesOf(name).secret), tls: await secret(namesOf(name).certificate) };
    const cluster = new PlayedCluster(plane, shape, secrets);
    for (const broker of cluster.brokers) {
      await broker.start();
      // A hundred handshakes at once would hold up this program's heartbeats.
      if (broker.id % STARTED_AT_ONCE === 0) await cluster.whenTold();
    }
    await cluster.whenTold();
    return cluster;
  }

  get receivedBytes(): number {
    return this.brokers.reduce((sum, { receivedBytes }) => sum + receivedBytes, 0);
  }

  partitions(): PartitionRow[] {
    return this.image.topics().flatMap(({ topicId }) => this.image.partitions(topicId));
  }

  async createTopics(shape: TopicsShape): Promise<void> {
    await createTopics(this.brokers[0]!, shape);
    await this.whenTold();
  }

  /** Waits until every broker that runs is registered, and has what any of them has now. */
  async whenTold(): Promise<void> {
    const { version } = this.image;
    const isTold = (broker: PlayedBroker): boolean =>
      broker.incarnation === null || (broker.isRegistered && (version === null || !isNewer(version, broker.version)));
    await until("every broker is told", () => this.brokers.every(isTold), { stepMs: 5 });
  }

  /** Waits until all know who leads in the place of a dead broker. @returns when that was, by `performance.now`. */
  async whenReplaced({ id }: PlayedBroker): Promise<number> {
    await until(`broker ${id} is fenced`, () => !this.image.isAlive(id), { stepMs: 5 });
    await this.whenTold();
    const toldAtMs = performance.now();
    const left = this.partitions().find(({ leader, isr }) => leader < 0 || isr.includes(id));
    if (left !== undefined) throw new Error(`broker ${id} is fenced, but this is left: ${JSON.stringify(left)}`);
    return toldAtMs;
  }

  /** Starts a broker again; resolves when it is back in every ISR. */
  async bringBack(broker: PlayedBroker): Promise<void> {
    await broker.start();
    await until(`broker ${broker.id} is in sync`, () => broker.isRegistered && this.leaders.areAllInSync, {
      stepMs: 20,
    });
  }

  /** @throws Error when a living broker was declared lost, or brokers have other rows than the controller. */
  async check(): Promise<void> {
    if (this.#demotions.size > 0) throw new Error(`brokers were demoted: ${[...this.#demotions].join(", ")}`);
    if (this.wronglyLost.size > 0)
      throw new Error(`living brokers were declared lost: ${[...this.wronglyLost].join()}`);
    const { address } = await this.#plane.active();
    const question = { method: "GET", path: `${this.#path}/v1/status`, body: null, timeoutMs: 60_000 } as const;
    const options = { credentials: this.#credentials, bytesMax: STATUS_BYTES_MAX };
    await until("brokers have the controller's rows", async () => {
      const page = await ask(address, { ...question, token: this.#token }, options);
      if ("errorCode" in page || page.status !== 200) throw new Error(`no status: ${JSON.stringify(page)}`);
      const { partitions } = JSON.parse(page.text) as { partitions: PartitionRow[] };
      const other = partitions.find((row) => {
        const told = this.image.partition(row.topicId, row.partition);
        // Leaders go back to their preferred brokers meanwhile.
        return (told?.partitionEpoch ?? 0) <= row.partitionEpoch && !isDeepStrictEqual(told, row);
      });
      if (other !== undefined) throw new Error(`${partitionKey(other)} differs`);
      return partitions.length === this.partitions().length;
    });
  }

  async stop(): Promise<void> {
    this.#steps.cancel();
    await Promise.all(this.brokers.map((broker) => broker.die()));
  }

  #onChange({ brokers, partitions }: MetadataRows): void {
    for (const { id, isFenced, incarnation, demotion } of brokers) {
      if (demotion !== undefined) this.#demotions.add(`${id} (${demotion.reason})`);
      if (isFenced && this.brokers[id]?.incarnation === incarnation) this.wronglyLost.add(id);
    }
    this.leaders.onChange(partitions);
  }
}
