import { expect, test } from "@jest/globals";
import { brokerEpoch, controllerEpoch } from "#base/ids.ts";
import { LineDecoder } from "#base/json-lines.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import type { Registered, ToBroker } from "#contract/control.ts";
import { PieceJoiner } from "#contract/row-pieces.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { MetadataImage } from "../../broker/control/metadata-image.ts";
import { parseToBroker } from "../../broker/control/parse.ts";
import {
  brokerLost,
  emptyState,
  topicDeleted,
  topicCreated,
} from "../../operator/adapters/kubernetes/testing/commits.ts";
import { anyChanges } from "../../test/simulation/store/workload.ts";
import { SeededRandom } from "../../test/harness/random.ts";
import { apply, rowsOf } from "../machine/apply.ts";
import type { Change } from "../machine/changes.ts";
import { type State, snapshotRows } from "../machine/state.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";
import { ChangeIndex } from "./change-index.ts";
import { MetadataFeed } from "./metadata-feed.ts";
import { Session } from "./session.ts";

/** Commits, and brokers that come for them. */
class World {
  readonly changes = new ChangeIndex();
  readonly feed = new MetadataFeed({ clock: new FakeClock() }, { changes: this.changes, writer: "w" });
  readonly sessions: Session[] = [];
  state = emptyState();

  commit(changes: readonly Change[]): void {
    const version = { ...this.state.version, sequence: this.state.version.sequence + 1 };
    this.state = apply(this.state, changes, version);
    this.feed.publish({ type: "delta", version, rows: rowsOf(changes) }, changes, this.sessions);
  }

  join({ metadataVersion = null as MetadataVersion | null } = {}) {
    const [near, far] = streamPair();
    const chunks: Uint8Array[] = [];
    const write = far.write.bind(far);
    far.write = (chunk) => {
      chunks.push(chunk);
      write(chunk);
    };
    const session = new Session(far, { onMessage() {}, onClose() {} });
    this.sessions.push(session);
    const { state } = this;
    const epochs = { controllerEpoch: controllerEpoch(0), brokerEpoch: brokerEpoch(1), version: state.version };
    const answer = { type: "registered", clusterId: "c", sessionTimeoutMs: 1, ...epochs } as const;
    this.feed.welcome(session, answer, { state, told: { metadataVersion, metadataWriter: "w" } });
    const lines = () => new LineDecoder(1e9).push(Buffer.concat(chunks)) as ToBroker[];
    return { near, far, chunks, messages: () => new PieceJoiner().push(lines(), parseToBroker) };
  }
}

function imageOf(state: State): MetadataImage {
  const image = new MetadataImage();
  image.applySnapshot(snapshotRows(state), state.version);
  return image;
}

test("what has changed since any version gives a broker the same image as a snapshot", () => {
  const world = new World();
  const random = new SeededRandom(1, "feed");
  const states: State[] = [];
  for (let commit = 0; commit < 300; commit++) {
    world.commit(anyChanges(random, world.state));
    states.push(world.state);
    const earlier = random.pick(states.slice(random.pick([-3, -30])));
    const image = imageOf(earlier);
    const rows = world.changes.rowsSince({ version: earlier.version, writer: "w" }, world.state)!;
    image.apply({ kind: "catchUp", version: world.state.version, rows });
    expect(image.snapshot()).toEqual(imageOf(world.state).snapshot());
  }
});

test("brokers that come at different versions share one snapshot, and get what has changed since", async () => {
  const world = new World();
  world.commit(topicCreated(1, 5000));
  const first = world.join();
  world.commit(brokerLost(world.state).slice(0, 1));
  const second = world.join();
  await settle();
  expect(second.chunks.length).toBeGreaterThan(4);
  // The changed row, and the answer.
  expect(second.chunks.filter((chunk) => !first.chunks.includes(chunk))).toHaveLength(2);
  expect(second.messages()).toMatchObject([
    { type: "snapshot", version: { sequence: 1 }, rows: { partitions: { length: 5000 } } },
    { type: "registered", since: { sequence: 1 }, snapshot: { topics: [], partitions: [{ leader: 2 }] } },
  ]);
});

test("brokers that lack the same changes get the same bytes, until the next commit", async () => {
  const world = new World();
  world.commit(topicCreated(1, 1));
  const metadataVersion = world.state.version;
  world.commit(topicCreated(2, 5000));
  const [first, second] = [world.join({ metadataVersion }), world.join({ metadataVersion })];
  await settle();
  expect(second.chunks.length).toBeGreaterThan(2);
  expect(second.chunks.filter((chunk) => !first.chunks.includes(chunk))).toHaveLength(1);
  world.commit(topicCreated(3, 1));
  const third = world.join({ metadataVersion });
  await settle();
  expect(third.messages()).toMatchObject([{ since: metadataVersion, snapshot: { partitions: { length: 5001 } } }]);
});

test("brokers that lack very many partitions share a snapshot, whatever their versions", async () => {
  const world = new World();
  const versions = [1, 2].map((topic) => {
    world.commit(topicCreated(topic, 1));
    return world.state.version;
  });
  world.commit(topicCreated(3, 20_001));
  const [first, second] = versions.map((metadataVersion) => world.join({ metadataVersion }));
  await settle();
  expect(second!.chunks.filter((chunk) => !first!.chunks.includes(chunk))).toHaveLength(1);
  expect(second!.messages()).toMatchObject([{ rows: { partitions: { length: 20_003 } } }, { type: "registered" }]);
});

test("a broker that reads slowly is given little at a time, and gets everything in order", async () => {
  const world = new World();
  world.commit(topicCreated(1, 30_000));
  const { near, far, messages } = world.join();
  near.pause();
  world.commit(topicCreated(2, 1));
  await settle();
  expect(far.pendingBytes).toBeLessThan(150_000);
  near.resume();
  await settle();
  expect(messages().map((message) => message?.type)).toEqual(["snapshot", "registered", "delta"]);
});

test("after very many deleted topics the index forgets them, and brokers get a new snapshot", async () => {
  const world = new World();
  world.commit(topicCreated(1, 1));
  const { version } = world.state;
  world.join();
  world.commit(Array.from({ length: 10_001 }, (_, number) => topicDeleted(number)));
  world.commit([]);
  expect(world.changes.rowsSince({ version, writer: "w" }, world.state)).toBeNull();
  const { messages } = world.join();
  await settle();
  expect(messages()[0]).toMatchObject({ type: "snapshot", version: world.state.version });
});

test("a new controller sends a broker what it has missed, unless another one made the broker's version", async () => {
  const cluster = new TestCluster();
  await cluster.start(2);
  await cluster.createTopic("known", [[1, 2]]);
  const { writer } = cluster.broker(1).registered as Registered;
  const metadataVersion = cluster.metadata.state.version;
  await cluster.controller.stop();
  cluster.controller = cluster.newController();
  await cluster.controller.start();
  await cluster.createTopic("missed", [[1, 2]]);
  const one = await cluster.join(new FakeBroker(1, { metadataVersion, metadataWriter: writer }));
  expect(one.received).toMatchObject([{ since: metadataVersion, snapshot: { topics: [{ name: "missed" }] } }]);
  const two = await cluster.join(new FakeBroker(2, { metadataVersion, metadataWriter: "another" }));
  expect(two.received[0]).toMatchObject({ type: "snapshot", rows: { topics: { length: 2 } } });
});
