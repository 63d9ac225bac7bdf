import { brokerId, controllerEpoch, type LeaderEpoch, type PartitionIndex, partitionKey } from "#base/ids.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import { PEER_VIEW_PATH, REPLICATION_PATH } from "#contract/internal-routes.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { Address, ByteStream } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { Broker } from "../../broker.ts";
import { encodeHello, REPLICATION_VERSION } from "../../replication/transport/frames.ts";
import { EMPTY, PlayedController } from "../../testing/played-controller.ts";
import { brokerRow, idOf, LISTENER, partitionRow, type TopicSpec } from "../../testing/test-broker.ts";
import { TestClient } from "../../testing/test-client.ts";
import type { PeerViewResponse } from "../peer-view.ts";

type Reply = { status: number; body: unknown } | null;

export const SESSION_MS = 4000;
export const REPLICATED: TopicSpec = { name: "replicated", id: 1 };
export const SINGLE: TopicSpec = { name: "single", id: 2, replicas: [1], row: { minIsr: 1 } };
/** A leader of the first epoch acknowledges acks=1 before any follower has connected. */
const EPOCH = 0 as LeaderEpoch;

export const versionAt = (sequence: number) => ({ controllerEpoch: controllerEpoch(1), sequence });

/** The reply of a peer with newer metadata, in which broker 1 leads only `led`. */
export function newerView(led: readonly TopicSpec[], { isFenced = false, sequence = 2 } = {}): Reply {
  const leaderEpochs = Object.fromEntries(led.map((spec) => [partitionKey(partitionRow(spec, 0)), EPOCH]));
  const body: PeerViewResponse = {
    hasController: true,
    view: { version: versionAt(sequence), isFenced, leaderEpochs },
  };
  return { status: 200, body };
}

/** A whole broker, whose controller and peers the test plays. No follower ever acknowledges a record. */
export class OutageScene {
  readonly controller = new PlayedController();
  broker!: Broker;
  probeCount = 0;
  /** By default, the peers have lost the controller too. */
  reply: (host: string) => Reply = () => ({ status: 200, body: { hasController: false, view: null } });
  #rows: MetadataRows = EMPTY;

  /** `nodes` has the node of each broker, starting with broker 1. */
  static async start({
    topics = [REPLICATED, SINGLE],
    nodes = ["a", "b", "c"],
    config = {},
  } = {}): Promise<OutageScene> {
    const scene = new OutageScene();
    const { controller } = scene;
    const exchange = controller.exchange.bind(controller);
    Object.assign(controller, {
      exchange: async ({ host }: Address) => (host === "h" ? await exchange() : { kind: "unreachable", reason: "cut" }),
      post: async ({ host }: Address, path: string) => {
        if (path !== PEER_VIEW_PATH) return null;
        scene.probeCount++;
        return scene.reply(host);
      },
    });
    scene.#rows = {
      ...EMPTY,
      brokers: nodes.map((node, at) => brokerRow(at + 1, { node })),
      brokerConfigs: [{ broker: "", config }],
      topics: topics.map(({ name, id }) => ({ name, topicId: idOf(id), config: {}, partitionCount: 1 })),
      partitions: topics.map((spec) => ({ ...partitionRow(spec, 0), leaderEpoch: EPOCH })),
    };
    scene.broker = await controller.start();
    await scene.register();
    return scene;
  }

  async register(): Promise<void> {
    while (!this.broker.isRegistered) await this.controller.register(this.#rows);
  }

  /** Time passes. The controller is silent, unless `heartbeat` is given. */
  async pass(durationMs: number, heartbeat?: { cannotCommit: boolean }): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += HEARTBEAT_INTERVAL_MS) {
      if (heartbeat) this.controller.say({ type: "controllerHeartbeat", version: versionAt(1), ...heartbeat });
      await this.controller.clock.advance(HEARTBEAT_INTERVAL_MS);
    }
  }

  /** Opens a follower's replication stream, without channels. */
  connectFollower(id: number): ByteStream {
    const [near, far] = streamPair();
    this.broker.exchangeServer.onExchange(
      REPLICATION_PATH,
      () => far,
      () => far.destroy(),
    );
    const ends = { follower: brokerId(id), leader: brokerId(1) };
    near.write(encodeHello({ version: REPLICATION_VERSION, clusterId: "c1", ...ends }));
    return near;
  }

  connect(): TestClient {
    const [near, far] = streamPair();
    this.broker.acceptClient(far, LISTENER);
    return new TestClient(near);
  }

  /** Sends one record, and resolves to the error code. With `sequence`, the producer is idempotent. */
  async send(
    { name }: TopicSpec,
    { acks = -1, timeoutMs = 100, sequence = -1, client = this.connect() } = {},
  ): Promise<number> {
    const record = { key: null, value: "v", timestamp: this.controller.clock.now() };
    const records = buildBatch([record], sequence < 0 ? {} : { producer: { id: 1, epoch: 0, baseSequence: sequence } });
    const topicData = [{ name, partitionData: [{ index: 0 as PartitionIndex, records }] }];
    const response = await client.request(produce, 11, { transactionalId: null, acks, timeoutMs, topicData });
    return response.responses[0]!.partitionResponses[0]!.errorCode;
  }

  /** Like `send`, and lets the request's timeout pass. */
  async write(topic: TopicSpec, options: { acks?: number; sequence?: number } = {}): Promise<number> {
    const errorCode = this.send(topic, options);
    await this.controller.clock.advance(200);
    return await errorCode;
  }

  metric(name: string): number {
    const [sample] = this.broker.metrics.read().find((family) => family.name === `tidemark_${name}`)!.samples;
    return sample!.value;
  }
}
