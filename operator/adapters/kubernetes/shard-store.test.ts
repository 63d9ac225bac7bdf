import { describe, expect, test } from "@jest/globals";
import type { Change } from "../../../controller/machine/changes.ts";
import { isForeign } from "../../../controller/machine/history.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import { type StoreWrite, usedEpochOf } from "../../../controller/store/metadata-store.ts";
import type { ShardObject } from "./shard-objects.ts";
import { after, brokerLost, comparable, takeoverOf, topicDeleted, topicIdOf, topicCreated } from "./testing/commits.ts";
import { FakeApi, type WriteFault } from "./testing/fake-shard-objects.ts";
import { codeOf, LABELS, stateIn, tookOver, Writer } from "./testing/store-writer.ts";

test("an empty namespace is a new store, and what was committed is read back", async () => {
  const api = new FakeApi();
  const first = await tookOver(api, "w1");
  expect(await first.commit(topicCreated(1, 3))).toBe("committed");
  expect(comparable(await stateIn(api))).toEqual(comparable(first.state));
  expect(await first.store.newest()).toEqual({ version: first.state.version, writer: "w1" });
});

test("a takeover does not make the API server read the objects of other clusters", async () => {
  const api = new FakeApi();
  const first = await tookOver(api, "w1");
  await first.commit(topicCreated(1, 3));
  const second = await tookOver(api, "w2");
  expect([second.objects.quorumLists, second.state.topics.size]).toEqual([0, 1]);
});

test("a recovery does not trust the API server's cache", async () => {
  const api = new FakeApi();
  await tookOver(api, "w1");
  const recovering = await new Writer(api, "w2", { isRecovering: true }).load();
  expect(recovering.objects.quorumLists).toBe(1);
});

test("a store that must exist creates nothing until its objects are restored", async () => {
  const api = new FakeApi();
  await expect(new Writer(api, "w1", { mustExist: true }).load()).rejects.toMatchObject({ code: "STORE_LOST" });
  await (await tookOver(api, "w2")).commit(topicCreated(1, 3));
  expect((await tookOver(api, "w3", { mustExist: true })).state.topics.size).toBe(1);
});

test("no object comes near what etcd takes: rows that grow move to other shards", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 3000));
  await writer.commit(brokerLost(writer.state));
  for (let topic = 2; topic < 9; topic++) await writer.commit(topicCreated(topic, 1));
  for (const letter of "xy") {
    for (const row of writer.state.topics.values()) {
      const config = { long: letter.repeat(190_000) };
      expect(await writer.commit([{ kind: "topic", row: { ...row, config } }])).toBe("committed");
    }
  }
  await writer.store.handOn();
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
  const sizes = [...api.objects.values()].map((object) => JSON.stringify(object).length);
  expect(Math.max(...sizes)).toBeLessThan(850_000);
});

test("a change of the registry alone is one write", async () => {
  const writer = await tookOver(new FakeApi(), "w");
  await writer.commit(topicCreated(1, 1));
  const before = writer.objects.writes;
  await writer.commit([{ kind: "nextProducerId", value: 1000 }]);
  expect(writer.objects.writes - before).toBe(1);
});

test("a topic that goes makes room for another", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 900));
  await writer.commit([topicDeleted(1)]);
  await writer.commit([{ kind: "deletion", row: { topicId: topicIdOf(1), name: "topic-1", waitingFor: [] } }]);
  await writer.commit(topicCreated(2, 900));
  await writer.store.handOn();
  expect(api.objects.has("demo-1")).toBe(false);
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
});

test("an answer that was lost is unknown, and the same write again is committed once", async () => {
  for (const fault of ["landed", "dropped"] as const) {
    for (const at of [2, 3, 4]) {
      const api = new FakeApi();
      const writer = new Writer(api, `w${at}`, { fault: (write) => (write === at ? fault : "none") });
      await (await writer.load()).takeOver();
      const write = writer.writeOf(topicCreated(at, 2));
      const outcomes = [await writer.send(write)];
      while (outcomes.at(-1) === "unknown") outcomes.push(await writer.send(write));
      expect(outcomes.at(-1)).toBe("committed");
      expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
    }
  }
});

test("what the API server refuses is given up, wherever in the commit, and what comes next is committed", async () => {
  for (const before of ["none", "late", "landed", "dropped"] as const) {
    for (let at = 5; at <= 9; at++) {
      const api = new FakeApi();
      // The write before the refused one may have gone astray: it must not count when it lands late.
      const faultAt = (write: number): WriteFault => (write === at ? "refused" : write === at - 1 ? before : "none");
      const writer = await new Writer(api, "w", { fault: faultAt }).load();
      expect(await settledOf(writer, takeoverOf(writer.state, "w"))).toBe("committed");
      let refused = 0;
      for (let number = 1; number < 7; number++) {
        const changes = number === 3 ? brokerLost(writer.state) : topicCreated(number, 3);
        const outcome = await settledOf(writer, writer.writeOf(changes));
        if (outcome === "refused") refused++;
        else expect(outcome).toBe("committed");
        if (outcome === "refused") expect((await stateIn(api)).partitions.size).toBe(writer.state.partitions.size);
      }
      expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
      // A write that had landed is not sent again, and nothing is there to be refused.
      expect(refused).toBeLessThanOrEqual(1);
      if (before === "none") expect(refused).toBe(1);
    }
  }
});

test("settings that would take the room of elections are refused, and elections go on", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 900));
  const row = { ...[...writer.state.topics.values()][0]!, config: { long: "x".repeat(600_000) } };
  expect(await writer.commit([{ kind: "topic", row }])).toMatchObject({
    refused: expect.stringContaining("too large"),
  });
  const config = { long: "x".repeat(600_000) };
  const ofBrokers = await writer.commit([{ kind: "brokerConfig", row: { broker: "", config } }]);
  expect(ofBrokers).toMatchObject({ refused: expect.stringContaining("too large") });
  expect(await writer.commit(brokerLost(writer.state))).toBe("committed");
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
});

test("a label of somebody else changes nothing and stays", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 2));
  for (const name of api.objects.keys()) api.label(name, "kept");
  expect(await writer.commit(brokerLost(writer.state))).toBe("committed");
  expect([...api.objects.values()].map(({ metadata }) => metadata.labels?.["foreign"])).toEqual(["kept", "kept"]);
  expect(api.objects.get("demo-0")?.metadata.labels).toMatchObject(LABELS);
});

test("a predecessor that was paused can commit nothing after a takeover", async () => {
  const api = new FakeApi();
  const old = await tookOver(api, "old");
  await old.commit(topicCreated(1, 2));
  const next = await tookOver(api, "next");
  expect(await old.commit(brokerLost(old.state))).toBe("conflict");
  const { version, writer } = await old.store.newest();
  expect([version.controllerEpoch, writer]).toEqual([2, "next"]);
  expect(comparable(await stateIn(api))).toEqual(comparable(next.state));
});

test("what a predecessor left half-done in a shard does not count", async () => {
  const api = new FakeApi();
  const old = new Writer(api, "old", { fault: (write) => (write === 5 ? "stopped" : "none") });
  await (await old.load()).takeOver();
  await old.commit(topicCreated(1, 2));
  const before = comparable(old.state);
  // Write 4 is the shard's, write 5 would be the root's.
  void old.commit(brokerLost(old.state));
  await new Promise((resolve) => setImmediate(resolve));
  expect(comparable(await stateIn(api))).toEqual(before);
  const next = await tookOver(api, "next");
  await next.commit([{ kind: "nextProducerId", value: 7 }]);
  expect(comparable(await stateIn(api))).toEqual(comparable(next.state));
});

test("two takeovers at the same time: one of them counts", async () => {
  const api = new FakeApi();
  await (await tookOver(api, "first")).commit(topicCreated(1, 2));
  const a = await new Writer(api, "a").load();
  const b = await new Writer(api, "b").load();
  const outcomes = await Promise.all([a.takeOver(), b.takeOver()]);
  expect(outcomes.filter((outcome) => outcome === "committed")).toHaveLength(1);
  const winner = outcomes[0] === "committed" ? a : b;
  expect(await winner.commit(brokerLost(winner.state))).toBe("committed");
  expect(comparable(await stateIn(api))).toEqual(comparable(winner.state));
});

test("a takeover that is under way ends the predecessor, and has used its epoch up", async () => {
  const api = new FakeApi();
  const old = await tookOver(api, "old");
  await old.commit(topicCreated(1, 2));
  // Its first write is the fence.
  const next = new Writer(api, "next", { fault: (write) => (write === 2 ? "stopped" : "none") });
  void (await next.load()).send({ ...takeoverOf(next.state, "next"), changes: topicCreated(2, 1) });
  await new Promise((resolve) => setImmediate(resolve));
  expect(await old.commit(brokerLost(old.state))).toBe("conflict");
  expect((await old.store.newest()).version.controllerEpoch).toBe(2);
  expect(usedEpochOf(await new Writer(api, "third").store.load())).toBe(2);
});

test("a shard that is gone, or an older copy of one, is said, and never guessed", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 2));
  const old = api.objects.get("demo-0");
  await writer.commit(brokerLost(writer.state));
  const now = api.objects.get("demo-0");
  if (old === undefined || now === undefined) throw new Error("the shard is there");
  api.put(old);
  expect(await codeOf(stateIn(api))).toBe("STORE_CORRUPT");
  api.objects.delete("demo-0");
  expect(await codeOf(stateIn(api))).toBe("STORE_LOST");
  expect(await codeOf(new Writer(api, "x").load())).toBe("STORE_LOST");
  api.put(now);
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
  api.objects.delete("demo-root");
  expect(await codeOf(stateIn(api))).toBe("STORE_LOST");
  expect(await codeOf(writer.store.newest())).toBe("STORE_LOST");
});

test("recovering, whatever is left is taken, and the store is whole after the takeover", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 1500));
  await writer.commit([{ kind: "nextBrokerEpoch", value: 8 }]);
  api.objects.delete("demo-1");
  const { store } = new Writer(api, "r", { isRecovering: true });
  const { state, version } = await store.load();
  expect(state.partitions).toHaveLength(999);
  // Whatever a broker was told is news to such a store, so that brokers' metadata fills the gap.
  expect(isForeign(writer.state.version, stateOf(state, version, {}))).toBe(true);
  const left = stateOf(state, version, {});
  const write = { ...takeoverOf(left, "r"), changes: [...topicCreated(2, 700), ...takeoverOf(left, "r").changes] };
  expect(await store.commit(write)).toBe("committed");
  expect(comparable(await stateIn(api))).toEqual(comparable(after(left, write)));
});

test("recovering an intact store, it is as it was, history and all", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 3));
  const { state, version } = await new Writer(api, "r", { isRecovering: true }).store.load();
  expect(comparable(stateOf(state, version, {}))).toEqual(comparable(writer.state));
});

test("recovering without a root, it goes on beyond the newest shard", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 2));
  api.objects.delete("demo-root");
  const { store } = new Writer(api, "r", { isRecovering: true });
  const { state, version } = await store.load();
  expect(version.controllerEpoch).toBeGreaterThan(writer.state.version.controllerEpoch);
  expect(await store.commit(takeoverOf(stateOf(state, version, {}), "r"))).toBe("committed");
  expect((await stateIn(api)).topics.size).toBe(1);
});

test("an API server that cannot be reached fails a load for now, and leaves a commit unknown", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  writer.objects.isUnreachable = true;
  expect(await codeOf(writer.store.load())).toBe("STORE_FAILED");
  expect(await codeOf(writer.store.newest())).toBe("STORE_FAILED");
  const write = writer.writeOf(topicCreated(1, 2));
  await expect(writer.send(write)).resolves.toBe("unknown");
});

test("a root that has lost its label is found by its name", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 2));
  const reader = new Writer(api, "r");
  reader.objects.list = async () => ({ kind: "ok", value: [api.objects.get("demo-0")!] });
  expect(comparable((await reader.load()).state)).toEqual(comparable(writer.state));
});

test("a commit that is given up and made again is safe from the late write of another one", async () => {
  const api = new FakeApi();
  const faults: WriteFault[] = [];
  const sent: ShardObject[] = [];
  const fault = (_: number, object: ShardObject): WriteFault => {
    sent.push(object);
    return faults.shift() ?? "none";
  };
  const writer = await tookOver(api, "w", { fault });
  faults.push("none", "refused", "dropped", "refused");
  const outcomes = [];
  for (const topic of [1, 2, 1]) outcomes.push(await settledOf(writer, writer.writeOf(topicCreated(topic, 1))));
  expect(outcomes).toEqual(["refused", "refused", "committed"]);
  for (const late of sent) api.write(late);
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
});

/** Sends a write until it is settled. */
async function settledOf(writer: Writer, write: StoreWrite): Promise<"committed" | "conflict" | "refused"> {
  for (let attempt = 0; attempt < 50; attempt++) {
    const outcome = await writer.send(write);
    if (outcome !== "unknown") return typeof outcome === "object" ? "refused" : outcome;
  }
  throw new Error("a write is never settled");
}

describe("users and rules", () => {
  const user = (name: string): Change => ({
    kind: "security",
    rows: { decoyKey: "d", users: [{ name, verifiers: {} }], acls: [rule(name)] },
  });
  const rule = (name: string) =>
    ({
      resourceType: "TOPIC",
      resourceName: "a/b",
      patternType: "LITERAL",
      principal: `User:${name}`,
      host: "*",
      operation: "READ",
      permission: "ALLOW",
    }) as const;

  test("stand in rows of their own", async () => {
    const api = new FakeApi();
    const writer = await tookOver(api, "w");
    await writer.commit(topicCreated(1, 3));
    for (const name of ["alice", "bob"]) expect(await writer.commit([user(name)])).toBe("committed");
    const removal = { decoyKey: "d", users: [], acls: [], removedUsers: ["bob"], removedAcls: [rule("alice")] };
    await writer.commit([{ kind: "security", rows: removal }]);
    const state = await stateIn(api);
    expect(comparable(state)).toEqual(comparable(writer.state));
    expect([[...state.security.users.keys()], [...state.security.acls.values()]]).toEqual([["alice"], [rule("bob")]]);
  });

  test("are followed by quotas", async () => {
    const api = new FakeApi();
    const writer = await tookOver(api, "w");
    await writer.commit(topicCreated(1, 3));
    const quota = (client: string | null, rate?: number) => ({
      entity: { user: "a/b", "client-id": client },
      values: rate === undefined ? {} : { request_percentage: rate },
    });
    await writer.commit([{ kind: "quotas", rows: [quota(null, 0.5), quota("c", 1)] }]);
    await writer.commit([{ kind: "quotas", rows: [quota("c")] }]);
    const state = await stateIn(api);
    expect(comparable(state)).toEqual(comparable(writer.state));
    expect([[...state.quotas.values()], state.deletions.size]).toEqual([[quota(null, 0.5)], 0]);
  });

  test("are followed by settings of groups", async () => {
    const api = new FakeApi();
    const writer = await tookOver(api, "w");
    const row = (group: string, config: Record<string, string>) => ({ group, config });
    const one = row("a/b", { "share.isolation.level": "read_committed" });
    await writer.commit([{ kind: "groupConfigs", rows: [one, row("c", { "share.auto.offset.reset": "earliest" })] }]);
    await writer.commit([{ kind: "groupConfigs", rows: [row("c", {})] }]);
    const state = await stateIn(api);
    expect(comparable(state)).toEqual(comparable(writer.state));
    expect([[...state.groupConfigs.values()], state.deletions.size]).toEqual([[one], 0]);
  });
});

test.each(["demo-root", "demo-0"])("a changed value in %s is detected, unless it has no checksum", async (name) => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 3));
  const object = api.objects.get(name)!;
  const put = (data: string): unknown => api.put({ ...object, spec: { ...object.spec, data } });
  put(object.spec.data.replace(/("nextProducerId"|"partitionCount"):\d+/, "$1:77"));
  await expect(stateIn(api)).rejects.toThrow(`MetadataShard ${name} is unreadable`);
  put(object.spec.data.replace(/,"crc":\d+/, ""));
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
});
