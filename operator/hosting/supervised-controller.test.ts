import { expect, test } from "@jest/globals";
import { nodeRandom } from "#adapters/node-random.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import { DECLARE_SCHEMA_PATH } from "#contract/schema-declaration.ts";
import type { ByteStream, Network } from "#ports/network.ts";
import { FakeBroker } from "../../controller/testing/cluster.ts";
import { MemoryMetadata, MemoryStore } from "../../controller/testing/memory-store.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";
import { SHARED_LINE_BYTES_MAX, SHARED_ROWS_MAX, SHARED_STORE_BYTES_MAX } from "./cluster-size.ts";
import { creationOf, hostInOneThread, QUIET_NETWORK, storesWith } from "./testing/host.ts";

/** An operator process with several clusters. */
class Fixture {
  readonly clock = new FakeClock();
  /** Each controller that was started: "shop shared". */
  readonly runs: string[] = [];
  /** Each controller that has prepared its store for another process. */
  readonly handedOn: string[] = [];
  readonly #metadata = new Map<string, MemoryMetadata>();
  storedBytes = 0;
  standstills = 0;
  readonly network: Network = { ...QUIET_NETWORK };
  readonly host = hostInOneThread(
    {
      clock: this.clock,
      random: nodeRandom,
      logger: silent,
      networkOf: () => this.network,
      storesFor: ({ cluster: { name } }, thread) => {
        this.runs.push(`${name} ${thread}`);
        const metadata = this.#metadata.get(name) ?? new MemoryMetadata();
        this.#metadata.set(name, metadata);
        return storesWith(({ mayRead }) => {
          const store = new MemoryStore({ clock: this.clock }, { metadata });
          Object.assign(store, { handOn: async () => void this.handedOn.push(`${name} ${thread}`) });
          const load = store.load.bind(store);
          store.load = () => load().then((loaded) => (mayRead(this.storedBytes) ? loaded : new Promise(() => {})));
          return store;
        });
      },
    },
    { onStalled: () => this.standstills++ },
  );

  async ensure(name: string, different: Partial<ClusterControlOptions> = {}) {
    this.host.activate();
    const options = { clusterId: "c", config: {}, tokens: ["t"], metadataOwner: null, ...different };
    this.host.ensure({ namespace: "prod", name }, options);
    await this.clock.advance(0);
    return this.host.clusters.find(({ cluster }) => cluster.name === name)!;
  }

  /** A cluster with one broker. `prepare` gets the controller's end of its stream. */
  async start(name: string, prepare: (stream: ByteStream) => ByteStream = (stream) => stream) {
    const control = await this.ensure(name);
    const broker = new FakeBroker(1);
    const onExchange: typeof control.onExchange = (path, accept, refuse) =>
      control.onExchange(path, () => prepare(accept()), refuse);
    broker.dial({ exchangeServer: { ...this.host.exchangeServer, onExchange } });
    await this.clock.advance(0);
    return { control, broker };
  }
}

test("a Cluster that says that it is large begins in a thread of its own", async () => {
  const fixture = new Fixture();
  await fixture.ensure("small", { size: { partitions: SHARED_ROWS_MAX, brokers: 3 } });
  await fixture.ensure("long", { size: { partitions: SHARED_ROWS_MAX + 1, brokers: 3 } });
  await fixture.ensure("wide", { size: { partitions: 0, brokers: 100 } });
  expect(fixture.runs).toEqual(["small shared", "long own", "wide own"]);
});

test("controllers start a few at a time, the next when a broker has dialled or the thread has time", async () => {
  const fixture = new Fixture();
  for (let number = 0; number < 8; number++) await fixture.ensure(`c${number}`);
  expect(fixture.runs).toHaveLength(4);
  await fixture.start("c0");
  for (let late = 0; late < 30; late++) {
    fixture.clock.jump(100);
    await fixture.clock.advance(0);
  }
  expect(fixture.runs).toHaveLength(5);
  await fixture.host.release({ namespace: "prod", name: "c6" });
  await fixture.clock.advance(300);
  expect(fixture.runs.slice(5)).toEqual(["c5 shared", "c7 shared"]);
});

test("large metadata of a Cluster that does not say so is not unpacked in the shared thread", async () => {
  const fixture = new Fixture();
  fixture.storedBytes = SHARED_STORE_BYTES_MAX + 1;
  const control = await fixture.ensure("restored");
  expect(fixture.runs).toEqual(["restored shared", "restored own"]);
  expect(await control.overview()).toMatchObject({ condition: "active", version: { controllerEpoch: 1 } });
});

test("a request that makes a cluster large is decided in its own thread, and none beside it fails", async () => {
  const fixture = new Fixture();
  const { control } = await fixture.start("shop");
  const requests = [creationOf("before"), creationOf("huge", SHARED_ROWS_MAX + 1), creationOf("after")];
  const answers = Promise.all(requests.map((request) => control.admin(request)));
  await fixture.clock.advance(100);
  expect(await answers).toMatchObject(requests.map(() => ({ topics: [{ errorCode: 0 }] })));
  expect(fixture.runs).toEqual(["shop shared", "shop own"]);
  expect((await control.overview()).partitions.count).toBe(SHARED_ROWS_MAX + 3);
});

test("an operator that stops while a controller changes threads has the new one hand the store on", async () => {
  const fixture = new Fixture();
  const { control } = await fixture.start("shop");
  void control.admin(creationOf("huge", SHARED_ROWS_MAX + 1));
  await settle();
  await Promise.all([control.retire(), fixture.clock.advance(100)]);
  expect(fixture.handedOn).toEqual(["shop own"]);
});

test("a broker that sends such a request is told to ask the next controller", async () => {
  const fixture = new Fixture();
  const { control, broker } = await fixture.start("shop");
  broker.say({ type: "admin", call: 1, request: creationOf("huge", 100_000) });
  await fixture.clock.advance(100);
  expect(broker.received.at(-1)).toMatchObject({ call: 1, response: { kind: "failed", isMoving: true } });
  expect(await control.overview()).toMatchObject({ condition: "active", topicCount: 0 });
});

test("a huge message of a broker is not read in the shared thread", async () => {
  const fixture = new Fixture();
  const { broker } = await fixture.start("shop");
  broker.say({ type: "admin", call: 1, request: creationOf("x".repeat(SHARED_LINE_BYTES_MAX)) });
  await fixture.clock.advance(100);
  expect(broker.received.map(({ type }) => type)).not.toContain("adminAnswer");
  expect(fixture.runs).toEqual(["shop shared", "shop own"]);
});

test("a bug in a controller's timer ends that controller alone", async () => {
  const fixture = new Fixture();
  let isBuggy = false;
  const { control } = await fixture.start("buggy", (stream) => {
    const write = stream.write.bind(stream);
    stream.write = (chunk) => {
      if (isBuggy) throw new Error("a planted bug");
      write(chunk);
    };
    return stream;
  });
  const other = await fixture.start("other");
  isBuggy = true;
  await fixture.clock.advance(2500);
  expect([control.breakdown?.kind, control.condition]).toEqual(["bug", "active"]);
  expect(fixture.runs).toEqual(["buggy shared", "other shared", "buggy shared"]);
  expect(other.broker.isConnected).toBe(true);
});

test("a person has one controller started anew, once for each value", async () => {
  const fixture = new Fixture();
  await fixture.ensure("other", { restart: "long ago" });
  for (const restart of [undefined, "now", "now", undefined]) await fixture.ensure("shop", { restart });
  expect(fixture.runs).toEqual(["other shared", "shop shared", "shop shared"]);
});

test("the Lease is left only when all controllers stand still again after a restart", async () => {
  const fixture = new Fixture();
  const [one, two] = [await fixture.ensure("one"), await fixture.ensure("two")];
  for (const stuck of [[one, two], [one], [one, two]]) {
    expect(fixture.standstills).toBe(0);
    for (const control of stuck) control.abandon("standstill", "");
    await fixture.clock.advance(10_000);
  }
  expect(fixture.standstills).toBe(1);
});

test("a Schema is sent to a live broker's internal port, and a broker of 0.7.0 has no such route", async () => {
  const fixture = new Fixture();
  const declaration = { subject: "a", schemaType: "AVRO", versions: [], namespace: "prod", acls: [] } as const;
  const empty = await fixture.ensure("empty");
  expect((await empty.declareSchema(declaration)).problem?.kind).toBe("unavailable");
  const { control } = await fixture.start("shop");
  const responses = [{ status: 200, body: { problem: null } }, { status: 404, body: {} }, null];
  const sent: unknown[] = [];
  fixture.network.post = async (address, path, body) => {
    sent.push([address, path, body]);
    return responses[sent.length - 1] ?? null;
  };
  const problems: (string | undefined)[] = [];
  for (const _ of responses) problems.push((await control.declareSchema(declaration)).problem?.kind);
  expect(problems).toEqual([undefined, "oldBrokers", "unavailable"]);
  expect(sent[0]).toEqual([(await control.overview()).brokers[0]?.http, DECLARE_SCHEMA_PATH, declaration]);
});
