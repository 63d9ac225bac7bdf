import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { decodeRoot, type RootData } from "../../../operator/adapters/kubernetes/shard-codec.ts";
import { brokerLost, topicCreated } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { Writer } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { orderedState, type StoredShards } from "./shards.ts";

test.each([
  { file: "shards.json", format: 1, topics: 2 },
  { file: "journal.json", format: 6, topics: 4 },
  { file: "2a462ab/shards.json", format: 1, topics: 2 },
  { file: "2a462ab/journal.json", format: 6, topics: 4 },
  { file: "aefc575/shards.json", format: 1, topics: 2 },
  { file: "aefc575/journal.json", format: 6, topics: 4 },
  { file: "89f553c/shards.json", format: 1, topics: 2 },
  { file: "89f553c/journal.json", format: 6, topics: 4 },
  { file: "dcda1dd/shards.json", format: 1, topics: 2 },
  { file: "dcda1dd/journal.json", format: 6, topics: 4 },
  { file: "4fb9bcd/shards.json", format: 1, topics: 2 },
  { file: "4fb9bcd/journal.json", format: 6, topics: 4 },
  { file: "4770da8/shards.json", format: 1, topics: 2 },
  { file: "4770da8/journal.json", format: 6, topics: 4 },
  { file: "69ca4b0f/shards.json", format: 1, topics: 2 },
  { file: "69ca4b0f/journal.json", format: 6, topics: 4 },
])("MetadataShards of format $format ($file) are read whole, and a controller goes on with them", async (fixture) => {
  const stored = JSON.parse(readFileSync(path.join(import.meta.dirname, fixture.file), "utf8")) as StoredShards;
  const api = new FakeApi();
  for (const object of stored.shards) api.put(object);
  const load = () => new Writer(api, "today", { cluster: "log" }).load();
  const root = (): RootData => decodeRoot(api.objects.get("log-root")!);
  const writer = await load();
  // What later code adds is its own.
  expect(orderedState(writer.state)).toMatchObject({ ...stored.state });
  const { brokers, topics } = writer.state;
  expect([root().format, brokers.size, topics.size]).toEqual([fixture.format, 2, fixture.topics]);
  expect(await writer.takeOver()).toBe("committed");
  await writer.commit(topicCreated(2000, 300));
  await writer.commit(brokerLost(writer.state));
  expect(["journal" in root(), orderedState((await load()).state)]).toEqual([true, orderedState(writer.state)]);
  await writer.store.handOn();
  expect(["journal" in root(), orderedState((await load()).state)]).toEqual([false, orderedState(writer.state)]);
});
