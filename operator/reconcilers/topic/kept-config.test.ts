import { describe, expect, test } from "@jest/globals";
import type { ConfigMap } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import { idOf, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { topicObject, World } from "../testing/world.ts";

const PROTECTING = { "cleanup.policy": "compact", "retention.ms": "-1", "flush.messages": "1" };
const CONFIG = { ...PROTECTING, "segment.ms": "9" };

const rowOf = (world: World): TopicRow => world.control.status().topics[0]!;
const keptIn = (world: World, name = "orders"): unknown =>
  (world.kubernetes.see("Topic", name)!["status"] as { keptConfig?: ConfigMap }).keptConfig;
const messagesOf = (world: World, reason: string): string[] =>
  world.kubernetes.events.filter((event) => event.reason === reason).map(({ message }) => message);

async function put(world: World, spec: Partial<TopicSpec> = {}, name = "orders"): Promise<void> {
  const present = world.kubernetes.see("Topic", name);
  const topic = topicObject({ topicName: "orders", ...spec }, { name });
  world.kubernetes.put(present ? { ...present, spec: topic["spec"] } : topic);
  await world.pass(6000);
}

async function drop(world: World, waitMs = 6000): Promise<void> {
  world.kubernetes.remove({ kind: "Topic", namespace: "apps", name: "orders" });
  if (waitMs > 0) await world.pass(waitMs);
}

async function withRow(row: Partial<TopicRow>): Promise<World> {
  const world = new World();
  await world.start();
  world.control.set({ topics: [topicWith(row)], partitions: [partitionWith()] });
  return world;
}

/** A Topic has created the topic, and lists all of `CONFIG`. */
async function managed(spec: Partial<TopicSpec> = {}): Promise<World> {
  const world = new World();
  await world.start();
  await put(world, { config: CONFIG, ...spec });
  return world;
}

/** Each ends with a Topic that has no config, and returns its name too. */
const changesOfOwner: Readonly<Record<string, () => Promise<[World, string]>>> = {
  async "an adoption"() {
    const world = await withRow({ config: CONFIG });
    await put(world);
    return [world, "orders"];
  },
  async "a rename"() {
    const world = await managed();
    await put(world, {}, "renamed");
    await drop(world);
    return [world, "renamed"];
  },
  async "applying again at once"() {
    const world = await managed();
    await drop(world, 0);
    await put(world);
    return [world, "orders"];
  },
  async "applying again during the delay"() {
    const world = await managed();
    await drop(world);
    await put(world);
    return [world, "orders"];
  },
  async "applying again after the topic was retained"() {
    const world = await managed({ deletionPolicy: "Retain" });
    await drop(world);
    await put(world);
    return [world, "orders"];
  },
  async "a restore under the same Topic"() {
    const world = await withRow({});
    await put(world);
    const { lineage: _, ...owner } = rowOf(world).owner!;
    world.control.set({ topics: [{ ...rowOf(world), owner, config: CONFIG }] });
    await world.pass(6000);
    return [world, "orders"];
  },
};

test.each(Object.entries(changesOfOwner))("%s keeps what protects records, and resets the rest", async (_, change) => {
  const [world, name] = await change();
  expect([rowOf(world).config, keptIn(world, name)]).toEqual([PROTECTING, PROTECTING]);
  expect(world.condition("Reconciled", "Topic", name)?.status).toBe("True");
  expect(messagesOf(world, "ConfigKept")).toEqual([expect.stringContaining("retention.ms=-1")]);
  expect(messagesOf(world, "Configured")).toEqual([expect.stringContaining("reset segment.ms (was 9)")]);
  const asked = world.control.requests.length;
  await world.pass(60_000);
  expect(world.control.requests.slice(asked)).toEqual([]);
});

test("nothing is reset while the controller rejects the new owner", async () => {
  const world = await withRow({ config: CONFIG });
  const admin = world.control.admin.bind(world.control);
  world.control.admin = async (request) =>
    request.kind === "ownTopics" ? { kind: "failed", errorCode: 7, errorMessage: "timed out" } : admin(request);
  await put(world);
  expect(rowOf(world).config).toEqual(CONFIG);
});

test("a retention below the default is reset, because it protects nothing", async () => {
  const world = await withRow({ config: { "retention.ms": "5" } });
  await put(world);
  expect([rowOf(world).config, keptIn(world)]).toEqual([{}, undefined]);
});

test("removing a key from the Topic that lists it resets the key", async () => {
  const world = await managed();
  await put(world, { config: { "cleanup.policy": "compact" }, deletionPolicy: "Retain" });
  expect(rowOf(world).config).toEqual({ "cleanup.policy": "compact" });
});

describe("a kept key", () => {
  const adopted = async (): Promise<World> => {
    const world = await withRow({ config: { "retention.ms": "-1" } });
    await put(world);
    return world;
  };

  test("follows the Topic once that lists it", async () => {
    const world = await adopted();
    await put(world, { config: { "retention.ms": "5" } });
    expect(rowOf(world).config).toEqual({ "retention.ms": "5" });
    expect(world.kubernetes.see("Topic", "orders")!["status"]).not.toHaveProperty("warning");
    expect(keptIn(world)).toBeUndefined();
    expect(messagesOf(world, "Configured")).toEqual([expect.stringContaining("set retention.ms=5 (was -1)")]);
    await put(world);
    expect(rowOf(world).config).toEqual({});
  });

  test("survives an invalid value and its removal", async () => {
    const world = await adopted();
    await put(world, { config: { "retention.ms": "-7" } });
    await put(world);
    expect(rowOf(world).config).toEqual({ "retention.ms": "-1" });
  });

  test("is enforced again once a client has unset it", async () => {
    const world = await adopted();
    for (const config of [{}, { "retention.ms": "5" }]) {
      world.control.set({ topics: [{ ...rowOf(world), config }] });
      await world.pass(6000);
    }
    expect(rowOf(world).config).toEqual({});
  });
});

test("a mirrored topic keeps a local retention that is longer than its source's", async () => {
  const mirror = { sourceClusterId: "old", sourceTopicId: idOf("b"), state: "copying" } as const;
  const world = await withRow({ config: { "retention.ms": "-1" }, copiedConfig: { "retention.ms": "5" }, mirror });
  await put(world);
  expect(rowOf(world)).toMatchObject({ config: { "retention.ms": "-1" }, copiedConfig: { "retention.ms": "5" } });
  expect(keptIn(world)).toEqual({ "retention.ms": "-1" });
});

test("a Topic that adopts a mirrored topic keeps flush.messages=1 without listing it", async () => {
  const mirror = { sourceClusterId: "old", sourceTopicId: idOf("b"), state: "copying" } as const;
  const world = await withRow({ config: { "flush.messages": "1" }, copiedConfig: {}, mirror });
  await put(world);
  expect([keptIn(world), rowOf(world).copiedConfig]).toEqual([{ "flush.messages": "1" }, {}]);
});

test("a mirrored topic keeps a setting that no mirror copies, until its Topic lists it", async () => {
  const mirror = { sourceClusterId: "old", sourceTopicId: idOf("b"), state: "copying" } as const;
  const copiedConfig = { "retention.ms": "5" };
  const world = await withRow({ config: { ...copiedConfig, "flush.ms": "1" }, copiedConfig, mirror });
  await put(world);
  expect(keptIn(world)).toEqual({ ...copiedConfig, "flush.ms": "1" });
  await put(world, { config: { ...copiedConfig, "flush.ms": "1" } });
  expect(rowOf(world).copiedConfig).toEqual(copiedConfig);
});
