import { describe, expect, test } from "@jest/globals";
import { controllerEpoch, type PartitionIndex, type TopicId } from "#base/ids.ts";
import { LineDecoder, encodeLine } from "#base/json-lines.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import type { ControllerAnnouncement, KeptMetadata, Registration, ToBroker, ToController } from "#contract/control.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { Address, ByteStream, ExchangeResult, Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { ControlSession } from "./control-session.ts";
import { MetadataImage } from "./metadata-image.ts";

const none: MetadataRows = { brokers: [], topics: [], partitions: [], deletions: [], brokerConfigs: [] };

const kept: KeptMetadata = { version: { controllerEpoch: controllerEpoch(3), sequence: 9 }, rows: none };

/** A controller's end of the streams that a session opens. */
class FakeController implements Network {
  readonly dialled: string[] = [];
  readonly received: ToController[] = [];
  isReachable = true;
  features = new Set<string>();
  stream: ByteStream | null = null;

  async exchange(address: Address): Promise<ExchangeResult> {
    this.dialled.push(`${address.host}:${address.port}`);
    if (!this.isReachable) return { kind: "unreachable", reason: "refused" };
    const [near, far] = streamPair();
    const decoder = new LineDecoder(1e6);
    far.onData = (chunk) => this.received.push(...(decoder.push(chunk) as ToController[]));
    this.stream = far;
    return { kind: "accepted", stream: Object.assign(near, { features: this.features }) };
  }

  async probe(): Promise<never> {
    throw new Error("a session probes nobody");
  }

  async post(): Promise<null> {
    return null;
  }

  say(message: ToBroker | Record<string, unknown>): void {
    this.stream?.write(encodeLine(message));
  }

  register(controllerEpoch: number, sequence: number, more: object = {}): void {
    const version = { controllerEpoch, sequence };
    const shared = { clusterId: "c1", controllerEpoch, brokerEpoch: 7, sessionTimeoutMs: 4000 };
    this.say({ type: "snapshot", version, rows: none });
    this.say({ type: "registered", ...shared, version, writer: "w", since: version, snapshot: none, ...more });
  }
}

function open(options: { isStarted: boolean; controller?: Address } = { isStarted: true }) {
  const clock = new FakeClock();
  const network = new FakeController();
  const image = new MetadataImage();
  const earlier = new MetadataImage();
  earlier.applySnapshot(kept.rows, kept.version);
  const registered: number[] = [];
  const warned: string[] = [];
  const session = new ControlSession(
    { clock, network, logger: { ...silent, warn: (message) => void warned.push(message) } },
    {
      controller: options.controller ?? { host: "first", port: 1 },
      image,
      handlers: {
        registration: () => ({ type: "register", incarnation: "i1" }) as unknown as Registration,
        keptMetadata: () => (image.version === null ? earlier : image),
        diskShortage: () => null,
        lacksOauthKeys: () => false,
        onChange() {},
        onRegistered: (message) => registered.push(message.controllerEpoch),
        onDirective() {},
        onRegistrationRejected() {},
      },
    },
  );
  if (options.isStarted) session.start();
  return { clock, network, image, session, registered, warned };
}

describe("control session", () => {
  test.each([
    [[], []],
    [["loss-report"], ["committedRecordsLost"]],
  ])("sends a controller with the features %j the loss reports %j", async (features, types) => {
    const { network, session } = open({ isStarted: false });
    network.features = new Set(features);
    session.start();
    await settle();
    network.register(1, 5);
    await settle();
    session.send({ type: "committedRecordsLost", topicId: "t" as TopicId, partition: 0 as PartitionIndex });
    await settle();
    expect(network.received.map(({ type }) => type).filter((type) => type === "committedRecordsLost")).toEqual(types);
  });

  test("registers, then sends heartbeats with the version it has applied", async () => {
    const { clock, network, session } = open();
    await settle();
    expect(network.received[0]).toMatchObject({ type: "register", incarnation: "i1" });
    network.register(1, 5);
    await clock.advance(500);
    expect(session.brokerEpoch).toBe(7);
    expect(network.received.at(-1)).toEqual({
      type: "heartbeat",
      brokerEpoch: 7,
      applied: { controllerEpoch: 1, sequence: 5 },
    });
  });

  test("has the total quotas of its latest controller, which sends none if it is of 0.7.0", async () => {
    const { clock, network, image } = open();
    const rulesOf = (rate: number) => ({ namespace: "log", limits: [{ totalQuotas: { producer_byte_rate: rate } }] });
    await settle();
    network.register(1, 5, { totalQuotas: rulesOf(1) });
    await settle();
    expect(image.totalQuotas).toEqual(rulesOf(1));
    network.say({ type: "totalQuotasChanged", rules: rulesOf(2) });
    await settle();
    network.stream?.destroy();
    await clock.advance(100);
    expect(image.totalQuotas).toEqual(rulesOf(2));
    network.register(2, 6);
    await settle();
    expect(image.totalQuotas).toBeUndefined();
  });

  test("keeps cluster events across sessions", async () => {
    const { clock, network, session } = open();
    const scope = { isClusterWide: true, isPartial: false, changes: [] };
    const event = { controllerEpoch: 1, atMs: 9, cause: "of-a-later-version", brokers: [2], ...scope };
    await settle();
    network.register(1, 5);
    network.say({ type: "clusterEvent", event });
    await settle();
    network.stream?.destroy();
    await clock.advance(100);
    network.register(2, 6);
    await settle();
    expect(session.events.after(null)).toEqual([event]);
  });

  test("reports its stored metadata to a controller that asks for it during registration", async () => {
    const { network } = open();
    await settle();
    network.say({ type: "queryMetadata" });
    await settle();
    expect(network.received.slice(1)).toEqual([{ type: "metadataReport", ...kept }]);
  });

  test("warns once a minute that there is no controller, with the consequence", async () => {
    const { clock, network, warned } = open({ isStarted: true });
    await settle();
    network.register(1, 5);
    await settle();
    network.isReachable = false;
    network.stream?.destroy();
    await clock.advance(9000);
    expect(warned).toEqual([]);
    await clock.advance(100_000);
    expect(warned).toHaveLength(2);
    expect(warned[0]).toContain("do not restart any broker");
  });

  test("reconnects until a controller responds", async () => {
    const { clock, network, registered } = open();
    network.isReachable = false;
    await settle();
    network.stream?.destroy();
    await clock.advance(1000);
    expect(network.dialled.length).toBeGreaterThan(3);
    network.isReachable = true;
    await clock.advance(300);
    network.register(2, 1);
    await settle();
    expect(registered).toEqual([2]);
  });

  test("a gap in the deltas makes it register again for a snapshot", async () => {
    const { clock, network, image } = open();
    await settle();
    network.register(1, 5);
    network.say({ type: "delta", version: { controllerEpoch: 1, sequence: 7 }, rows: none });
    await clock.advance(300);
    expect(network.received.filter((message) => message.type === "register")).toHaveLength(2);
    expect(image.version).toEqual({ controllerEpoch: 1, sequence: 5 });
  });

  test("an invalid controller message causes one log line and a new session, and changes nothing", async () => {
    const { clock, network, image, warned } = open();
    await settle();
    network.register(1, 5);
    network.say({ type: "delta", version: { controllerEpoch: 1, sequence: 6 }, rows: { ...none, partitions: [{}] } });
    await clock.advance(300);
    expect(warned).toEqual(["received an invalid message from the controller; reconnecting"]);
    expect(image.version).toEqual({ controllerEpoch: 1, sequence: 5 });
    expect(network.received.filter((message) => message.type === "register")).toHaveLength(2);
  });

  test("a controller with a lower epoch is ignored", async () => {
    const { clock, network, image, session } = open();
    await settle();
    network.register(3, 1);
    await settle();
    network.stream?.destroy();
    await clock.advance(100);
    network.register(2, 9);
    await settle();
    expect(image.version).toEqual({ controllerEpoch: 3, sequence: 1 });
    expect(session.isRegistered).toBe(false);
    const stale = { controllerEpoch: 2, clusterId: "c1", http: { host: "stale", port: 1 } };
    expect(session.onAnnouncement(stale as unknown as ControllerAnnouncement)).toBe(false);
  });

  test("an announcement makes it dial the new controller at once", async () => {
    const { network, session } = open();
    await settle();
    network.register(1, 1);
    await settle();
    const next = { controllerEpoch: 2, clusterId: "c1", http: { host: "second", port: 2 } };
    expect(session.onAnnouncement(next as unknown as ControllerAnnouncement)).toBe(true);
    await settle();
    expect(network.dialled.at(-1)).toBe("second:2");
  });

  test("an announcement of the controller that it already reached at another address changes nothing", async () => {
    const { network, session } = open();
    await settle();
    network.register(2, 0);
    await settle();
    session.onAnnouncement({ controllerEpoch: controllerEpoch(2), clusterId: "c1", http: { host: "pod", port: 2 } });
    await settle();
    expect([session.isRegistered, network.dialled]).toEqual([true, ["first:1"]]);
  });

  test("an announcement does not wait for a dial that hangs", async () => {
    const { network, session } = open({ isStarted: false });
    const exchange = network.exchange.bind(network);
    network.exchange = (address) => (address.host === "first" ? new Promise(() => {}) : exchange(address));
    session.start();
    session.onAnnouncement({ controllerEpoch: controllerEpoch(2), clusterId: "c1", http: { host: "pod", port: 2 } });
    await settle();
    expect(network.dialled).toEqual(["pod:2"]);
  });

  test("a controller that is silent for a session timeout is dialled again", async () => {
    const { clock, network, session } = open();
    await settle();
    network.register(1, 1);
    await clock.advance(3900);
    expect(session.isRegistered).toBe(true);
    await clock.advance(1000);
    expect(network.dialled.length).toBeGreaterThan(1);
  });

  test("the controller of a Cluster restored elsewhere, with the same metadata, is not followed", async () => {
    const { network, session } = open();
    await settle();
    network.register(1, 1);
    await settle();
    const http = { host: "operator", port: 1, path: "/clusters/copy/c" };
    const next = { controllerEpoch: 2, clusterId: "c1", http };
    expect(session.onAnnouncement(next as unknown as ControllerAnnouncement)).toBe(false);
  });

  test("an announcement during recovery causes no registration, and its address is dialled at the start", async () => {
    const { network, session } = open({ isStarted: false });
    const next = { controllerEpoch: 2, clusterId: "c1", http: { host: "second", port: 2 } };
    session.onAnnouncement(next as unknown as ControllerAnnouncement);
    await settle();
    expect(network.dialled).toEqual([]);
    session.start();
    await settle();
    expect(network.dialled).toEqual(["second:2"]);
  });

  test("when the announced controller is gone the configured address is dialled again", async () => {
    const { clock, network, session } = open();
    await settle();
    network.register(1, 1);
    await settle();
    network.isReachable = false;
    const next = { controllerEpoch: 2, clusterId: "c1", http: { host: "second", port: 2 } };
    session.onAnnouncement(next as unknown as ControllerAnnouncement);
    await clock.advance(1000);
    expect(network.dialled).toContain("second:2");
    expect(network.dialled.at(-1)).toBe("first:1");
  });

  test("a request that is too large for the controller is rejected locally, and the session continues", async () => {
    const { session, network } = open();
    await settle();
    network.register(1, 0);
    await settle();
    const name = "x".repeat(64 * 1024 * 1024);
    const response = await session.admin({ kind: "deleteTopics", topics: [{ name, topicId: null }] });
    expect(response).toMatchObject({ kind: "failed", errorCode: 42 });
    expect([session.isRegistered, network.received.some(({ type }) => type === "admin")]).toEqual([true, false]);
  });

  test("an admin call gets its response, and fails with an error code when the stream is disconnected", async () => {
    const { network, session } = open();
    await settle();
    network.register(1, 1);
    await settle();
    const first = session.admin({ kind: "allocateProducerIds" });
    await settle();
    network.say({ type: "adminAnswer", call: 1, response: { kind: "allocateProducerIds", first: 0, count: 1000 } });
    expect(await first).toEqual({ kind: "allocateProducerIds", first: 0, count: 1000 });
    const second = session.admin({ kind: "allocateProducerIds" });
    network.stream?.destroy();
    expect(await second).toMatchObject({ kind: "failed", errorCode: 7 });
  });

  test("redials a lost operator once a second", async () => {
    const { network, clock } = open({ isStarted: true, controller: { host: "a", port: 1, path: "/clusters/n/c" } });
    await settle();
    network.register(1, 1);
    await settle();
    network.isReachable = false;
    network.stream?.destroy();
    await clock.advance(2000);
    network.dialled.length = 0;
    await clock.advance(5000);
    expect(network.dialled).toHaveLength(5);
  });

  test("retries less often while an operator is slow to reject it, until its controller announces itself", async () => {
    const http = { host: "a", port: 1, path: "/clusters/n/c" };
    const { network, clock, session } = open({ isStarted: true, controller: http });
    await settle();
    network.register(1, 1);
    await settle();
    let attempts = 0;
    network.exchange = () => {
      attempts++;
      return new Promise((resolve) => clock.after(300, () => resolve({ kind: "refused", status: 503, text: "" })));
    };
    network.stream?.destroy();
    await clock.advance(15_000);
    expect(attempts).toBe(2);
    session.onAnnouncement({ controllerEpoch: controllerEpoch(2), clusterId: "c1", http });
    expect(attempts).toBe(3);
  });

  test("a call that an outgoing controller has not started is sent to the next controller", async () => {
    const { network, session, clock } = open();
    await settle();
    network.register(1, 1);
    await settle();
    const answer = session.admin({ kind: "allocateProducerIds" });
    const response = { kind: "failed", errorCode: 41, errorMessage: null, isMoving: true } as const;
    network.say({ type: "adminAnswer", call: 1, response });
    await settle();
    network.stream?.destroy();
    await clock.advance(500);
    network.register(2, 0);
    await settle();
    network.say({ type: "adminAnswer", call: 2, response: { kind: "allocateProducerIds", first: 0, count: 1000 } });
    expect(await answer).toMatchObject({ count: 1000 });
  });
});

describe("a controller that sends only what has changed", () => {
  const at = (sequence: number) => ({ controllerEpoch: 3, sequence });
  const answer = { type: "registered", clusterId: "c1", controllerEpoch: 3, brokerEpoch: 7, sessionTimeoutMs: 4000 };
  const piece = (name: string) => ({
    type: "piece",
    topics: [{ topicId: name.repeat(32), name, config: {}, partitionCount: 1 }],
    partitions: [[name.repeat(32), [[0, 1, 0, 0, 1, [1]]]]],
  });

  test("continues from a snapshot, which the broker does not act on beforehand", async () => {
    const { network, image } = open();
    await settle();
    for (const line of [piece("a"), { type: "snapshot", version: at(20), rows: none }, piece("b")]) network.say(line);
    await settle();
    expect(image.version).toBeNull();
    network.say({ ...answer, version: at(21), writer: "w", since: at(20), snapshot: none });
    await settle();
    expect([image.version, image.writer, image.snapshot().partitions.length]).toEqual([at(21), "w", 2]);
  });

  test.each([
    { from: "what an earlier process kept", since: kept.version, isRegistered: true },
    { from: "no other version", since: at(8), isRegistered: false },
  ])("continues from $from", async ({ since, isRegistered }) => {
    const { network, session } = open();
    await settle();
    network.say({ ...answer, version: at(21), writer: "w", since, snapshot: none });
    await settle();
    expect(session.isRegistered).toBe(isRegistered);
  });

  test.each([
    ["that is damaged", { ...piece("a"), partitions: [["a"]] }],
    ["that belongs to no message", piece("a")],
  ])("is disconnected when it sends a piece %s", async (_, line) => {
    const { network, session } = open();
    await settle();
    network.register(3, 9);
    await settle();
    network.say(line);
    network.say({ type: "controllerHeartbeat", version: at(9) });
    await settle();
    expect(session.isRegistered).toBe(false);
  });
});
