import { beforeEach, describe, expect, test } from "@jest/globals";
import type { BrokerId, Incarnation } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { KAFKA_PATH } from "#contract/internal-routes.ts";
import type { ByteStream, ExchangeResult, Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { brokerRow, partitionRow, TestBroker } from "../testing/test-broker.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { Peers } from "./peers.ts";

const ME = 1 as BrokerId;
const OTHER = 2 as BrokerId;

/** This broker and another one, on a network that the test cuts. */
class World {
  readonly me = new TestBroker();
  readonly other = new TestBroker({ config: { "max.connections": "1" } });
  readonly dialled: unknown[] = [];
  readonly bugs: unknown[] = [];
  /** What is at the other end; by default the other broker. */
  far: (stream: ByteStream) => void = (stream) => this.other.server.acceptPeer(stream);
  isReachable = true;
  readonly peers: Peers;

  constructor() {
    const network = { exchange: async (...call: unknown[]) => this.#exchange(call) } as unknown as Network;
    this.peers = new Peers(network, { broker: this.me.context, onBug: (error) => this.bugs.push(error) });
    for (const broker of [this.me, this.other]) broker.addTopic({ name: "orders", id: 1 })[0]!.logStart = 5 as never;
  }

  #exchange(call: unknown[]): ExchangeResult {
    this.dialled.push(call.slice(0, 2));
    if (!this.isReachable) return { kind: "unreachable", reason: "cut" };
    const [near, far] = streamPair();
    this.far(far);
    return { kind: "accepted", stream: near };
  }

  ask(broker: BrokerId, lane = "", timeoutMs = 1000) {
    const none = -1 as never;
    const partitions = [{ partitionIndex: 0 as never, currentLeaderEpoch: none, timestamp: -2, recordsFrom: none }];
    return this.peers.ask(broker, {
      api: listOffsets,
      version: 7,
      timeoutMs,
      lane,
      body: { replicaId: -1 as BrokerId, isolationLevel: 0, topics: [{ name: "orders", partitions }], timeoutMs: 0 },
    });
  }
}

let world: World;

beforeEach(() => {
  world = new World();
});

const offsetIn = (asked: Awaited<ReturnType<World["ask"]>>): unknown =>
  asked.kind === "answered" ? asked.body.topics[0]?.partitions[0]?.offset : asked.kind;

describe("a broker", () => {
  test("calls itself without a connection, and another broker over one connection per lane", async () => {
    expect(offsetIn(await world.ask(ME))).toBe(5);
    expect(world.dialled).toEqual([]);
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
    expect(offsetIn(await world.ask(OTHER, "waits"))).toBe(5);
    expect(world.dialled).toEqual([
      [{ host: "host-2", port: 8002 }, KAFKA_PATH],
      [{ host: "host-2", port: 8002 }, KAFKA_PATH],
    ]);
  });

  test("is reachable regardless of the client connection limit", async () => {
    const client = world.other.connect();
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
    expect(client.isClosed).toBe(false);
  });

  test("that is unreachable received nothing, and is dialled again for the next request", async () => {
    world.isReachable = false;
    expect(await world.ask(OTHER)).toEqual({ kind: "unsent" });
    world.isReachable = true;
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
    expect(await world.ask(9 as BrokerId)).toEqual({ kind: "unsent" });
  });

  test("whose connection fails may have executed the request", async () => {
    let far: ByteStream | null = null;
    world.far = (stream) => {
      far = stream;
    };
    const asked = world.ask(OTHER);
    await settle();
    far!.destroy();
    expect(await asked).toEqual({ kind: "lost" });
  });

  test("is not waited for when another process has replaced it", async () => {
    world.far = () => {};
    const asked = world.ask(OTHER);
    await settle();
    world.peers.refresh();
    world.me.apply({ brokers: [brokerRow(2, { incarnation: "later" as Incarnation })] });
    world.far = (stream) => world.other.server.acceptPeer(stream);
    world.peers.refresh();
    expect(await asked).toEqual({ kind: "lost" });
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
  });

  test.each([
    ["fenced is abandoned", { isFenced: true }, "lost"],
    ["demoted is abandoned", { demotion: { reason: "Requested", sinceMs: 0 } }, "lost"],
    ["healthy is still awaited", {}, "open"],
  ] as const)("that is %s after its partition gets another leader", async (_, change, expected) => {
    world.far = () => {};
    let outcome = "open";
    void world.ask(OTHER, "markers", 40_000).then(({ kind }) => (outcome = kind));
    await settle();
    world.me.apply({ brokers: [brokerRow(2, change)] });
    world.peers.onPartitions([{ ...partitionRow({ name: "orders", id: 1 }, 0), leader: ME, replicas: [ME, OTHER] }]);
    await settle();
    await world.me.clock.advance(1100);
    expect(outcome).toBe(expected);
  });

  test("that is frozen fails the request after its timeout", async () => {
    world.far = () => {};
    const asked = world.ask(OTHER);
    await world.me.clock.advance(1100);
    expect(await asked).toEqual({ kind: "lost" });
  });

  test.each([
    ["an answer to another question", [0, 0, 0, 4, 0, 0, 0, 99]],
    ["an answer cut short", [0, 0, 0, 5, 0, 0, 0, 1, 0]],
    ["an answer without end", [0x7f, 0xff, 0xff, 0xff]],
  ])("that sends %s is no longer trusted", async (_, bytes) => {
    world.far = (stream) => {
      stream.onData = () => stream.write(Uint8Array.from(bytes));
    };
    expect(await world.ask(OTHER)).toEqual({ kind: "lost" });
    world.far = (stream) => world.other.server.acceptPeer(stream);
    expect(offsetIn(await world.ask(OTHER))).toBe(5);
  });

  test("gets no requests after a stop", async () => {
    world.far = () => {};
    const asked = world.ask(OTHER);
    await settle();
    world.peers.stop();
    expect(await asked).toEqual({ kind: "lost" });
    expect(await world.ask(OTHER)).toEqual({ kind: "unsent" });
  });
});
