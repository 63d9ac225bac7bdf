import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { SHARD_LIMITS } from "../../../operator/adapters/kubernetes/shard-limits.ts";
import { brokerLost, topicDeleted, topicCreated } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { tookOver } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { orderedState, type StoredShards } from "./shards.ts";

/*
 * Writes journal.json: the objects of shards.json after further commits, with pages, a tail, and a checkpoint that does
 * not count yet. Run it in a checkout of the version whose objects they are to be.
 */

const at = (name: string): string => path.join(import.meta.dirname, name);
const api = new FakeApi();
for (const object of (JSON.parse(readFileSync(at("shards.json"), "utf8")) as StoredShards).shards) api.put(object);
const limits = { ...SHARD_LIMITS, smallBytesMax: 0, tailBytesMin: 100, pagesMax: 3 };
const writer = await tookOver(api, "with-journal", {
  cluster: "log",
  labels: { "tidemark.dev/cluster": "log" },
  limits,
});
await writer.commit([...topicCreated(1001, 20), ...topicCreated(1002, 2)]);
await writer.commit(brokerLost(writer.state).slice(-20));
await writer.commit([topicDeleted(1002), ...topicCreated(1003, 20)]);
await writer.commit([{ kind: "nextProducerId", value: 5000 }]);
const kept: StoredShards = { shards: [...api.objects.values()], state: orderedState(writer.state) };
writeFileSync(at("journal.json"), `${JSON.stringify(kept)}\n`);
