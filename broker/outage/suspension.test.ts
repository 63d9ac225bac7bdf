import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { PEER_VIEW_PATH } from "#contract/internal-routes.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { encodePing } from "../replication/transport/frames.ts";
import { PING_INTERVAL_MS } from "../replication/transport/keep-alive.ts";
import { newerView, OutageScene, REPLICATED, SESSION_MS, SINGLE, versionAt } from "./testing/outage-scene.ts";

const { LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER } = kafkaErrors;
const OTHER = { name: "other", id: 3 };

const suspended = (scene: OutageScene): number => scene.metric("suspended_partitions");

async function isolated(options?: Parameters<typeof OutageScene.start>[0]): Promise<OutageScene> {
  const scene = await OutageScene.start(options);
  scene.reply = () => null;
  await scene.pass(3 * SESSION_MS);
  return scene;
}

async function metadataOf(scene: OutageScene, ...names: string[]) {
  const client = scene.connect();
  const topics = names.map((name) => ({ name }));
  const flags = { includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
  const response = await client.request(metadata, 12, { topics, allowAutoTopicCreation: false, ...flags });
  await settle();
  return { ...response, brokers: response.brokers.map(({ nodeId }) => nodeId), isClosed: client.isClosed };
}

describe("a broker keeps serving", () => {
  test("and probes no peer while it has a controller", async () => {
    const scene = await OutageScene.start();
    await scene.pass(3 * SESSION_MS, { cannotCommit: true });
    expect(scene.probeCount).toBe(0);
  });

  test("and probes once in each session timeout if its peers have lost the controller too", async () => {
    const scene = await OutageScene.start();
    await scene.pass(5 * SESSION_MS);
    expect([suspended(scene), scene.probeCount]).toEqual([0, 5]);
  });

  test.each([
    ["is still recovering its logs", { status: 404, body: {} }],
    ["has newer metadata in which the broker still leads", newerView([REPLICATED, SINGLE])],
    ["has older metadata", newerView([], { isFenced: true, sequence: 0 })],
  ])("if its only reachable peer %s", async (_, reply) => {
    const scene = await OutageScene.start();
    scene.reply = (host) => (host === "host-3" ? reply : null);
    const client = scene.connect();
    await scene.pass(5 * SESSION_MS);
    expect([suspended(scene), client.isClosed]).toEqual([0, false]);
  });

  test.each([
    ["it is the only broker", { topics: [SINGLE], nodes: ["a"] }],
    ["none of its partitions has another replica", { topics: [SINGLE] }],
    ["broker.demotion.enable is false", { config: { "broker.demotion.enable": "false" } }],
  ])("in isolation if %s", async (_, options) => {
    const scene = await isolated(options);
    expect(suspended(scene)).toBe(0);
    expect((await metadataOf(scene)).brokers).toContain(1);
  });

  test("after its own pause", async () => {
    const scene = await OutageScene.start();
    scene.reply = () => null;
    scene.controller.clock.jump(100 * SESSION_MS);
    await scene.pass(1.5 * SESSION_MS);
    expect(suspended(scene)).toBe(0);
  });
});

describe("a broker that a peer reports as replaced", () => {
  test("fails the waiting and new writes of only the replaced partitions", async () => {
    const scene = await OutageScene.start({ topics: [REPLICATED, SINGLE, OTHER] });
    const waiting = scene.send(REPLICATED, { timeoutMs: 60_000 });
    scene.reply = () => newerView([OTHER]);
    await scene.pass(SESSION_MS + 500);
    expect(await waiting).toBe(NOT_LEADER_OR_FOLLOWER);
    expect(await scene.write(REPLICATED, { acks: 1 })).toBe(NOT_LEADER_OR_FOLLOWER);
    for (const topic of [SINGLE, OTHER]) expect(await scene.write(topic, { acks: 1 })).toBe(0);
  });

  test("stays suspended until it registers, whatever other peers know", async () => {
    const scene = await OutageScene.start({ topics: [REPLICATED, { ...OTHER, leader: 2 }] });
    const uninformed = scene.reply;
    scene.reply = () => newerView([], { isFenced: true });
    await scene.pass(SESSION_MS + 500);
    scene.reply = uninformed;
    await scene.pass(2 * SESSION_MS);
    expect(suspended(scene)).toBe(2);
    await scene.register();
    expect(suspended(scene)).toBe(0);
  });
});

describe("an isolated broker", () => {
  test("suspends its replicated partitions until it reaches a peer", async () => {
    const scene = await isolated();
    expect(await scene.write(REPLICATED, { acks: 1 })).toBe(NOT_LEADER_OR_FOLLOWER);
    expect(await scene.write(SINGLE)).toBe(0);
    scene.reply = () => newerView([REPLICATED]);
    await scene.pass(500);
    expect(await scene.write(REPLICATED, { acks: 1 })).toBe(0);
  });

  test("omits itself from Metadata and disconnects, unless it serves all requested partitions", async () => {
    const scene = await isolated();
    const partitions = [{ leaderId: -1, errorCode: LEADER_NOT_AVAILABLE }];
    expect(await metadataOf(scene, "replicated", "single", "new")).toMatchObject({
      brokers: [2, 3],
      controllerId: 2,
      topics: [{ partitions }, { partitions }, { errorCode: LEADER_NOT_AVAILABLE }],
      isClosed: true,
    });
    expect(await metadataOf(scene, "single")).toMatchObject({ brokers: [1, 2, 3], isClosed: false });
  });

  test("sends group members to look for another coordinator", async () => {
    const scene = await isolated({ topics: [{ name: OFFSETS_TOPIC, id: 9 }] });
    const member = { groupId: "g", generationId: 1, memberId: "m" };
    const client = scene.connect();
    expect((await client.request(heartbeat, 2, member)).errorCode).toBe(kafkaErrors.NOT_COORDINATOR);
    const found = await client.request(findCoordinator, 2, { key: "g", keyType: 0, coordinatorKeys: [] });
    expect(found.errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    await client.closed();
    await scene.register();
    expect((await scene.connect().request(heartbeat, 2, member)).errorCode).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  });
});

test.each([
  ["is isolated in a cluster of three nodes", ["a", "b", "c", "a"], 1],
  ["keeps serving in a cluster of two nodes", ["a", "b", "b", "a"], 0],
])("a broker that has contact only within its node %s", async (_, nodes, count) => {
  const scene = await OutageScene.start({ nodes });
  const { reply } = scene;
  scene.reply = (host) => (host === "host-4" ? reply(host) : null);
  await scene.pass(3 * SESSION_MS);
  await scene.broker.exchangeServer.onPost(PEER_VIEW_PATH, { clusterId: "c1", broker: 4, version: versionAt(1) });
  await scene.pass(500);
  expect(suspended(scene)).toBe(count);
});

test.each([
  ["keeps serving while it gets pings from another node", 2, 0],
  ["is isolated if it gets pings only from its own node", 4, 1],
])("a broker whose dials fail %s", async (_, follower, count) => {
  const scene = await OutageScene.start({ nodes: ["a", "b", "c", "a"] });
  scene.reply = () => null;
  const client = scene.connect();
  const stream = scene.connectFollower(follower);
  for (let pings = 0; pings < 5; pings++) {
    await scene.pass(PING_INTERVAL_MS);
    stream.write(encodePing());
  }
  expect([suspended(scene), client.isClosed]).toEqual([count, count > 0]);
  await scene.pass(2 * SESSION_MS + 500);
  expect(suspended(scene)).toBe(1);
});

test("a peer sends its view only if it is newer, and only within its cluster", async () => {
  const { broker } = await OutageScene.start({ topics: [REPLICATED, { ...OTHER, leader: 2 }] });
  const probe = (fields: object) =>
    broker.exchangeServer.onPost(PEER_VIEW_PATH, { clusterId: "c1", broker: 2, version: versionAt(0), ...fields });
  expect(await probe({})).toEqual(newerView([OTHER], { sequence: 1 }));
  expect((await probe({ version: versionAt(1) })).body).toEqual({ hasController: true, view: null });
  expect((await probe({ clusterId: "another" })).status).toBe(409);
  expect((await probe({ broker: "2" })).status).toBe(400);
});
