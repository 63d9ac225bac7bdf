import { writeFileSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { TIERED_STORAGE } from "#contract/abilities.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { decide } from "../../../controller/machine/decide.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { rowWith } from "../../../controller/machine/testing/rows.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { SHARD_LIMITS } from "../../../operator/adapters/kubernetes/shard-limits.ts";
import { takeoverOf, topicCreated, topicIdOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { Writer } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { orderedState } from "./shards.ts";

/*
 * Writes tiered-metadata.json: the same commits of format 7 in a controller's journal file and in MetadataShards, where
 * the tiered topic is only in the journal. Run it in a checkout of the version whose metadata it is to be.
 */

const api = new FakeApi();
const writer = await new Writer(api, "w", { limits: { ...SHARD_LIMITS, smallBytesMax: 0 } }).load();
const disk = new MemoryDisk();
const files = new FileStore({ disk, clock: nodeClock, logger: silent });
await files.load();
await files.commit(takeoverOf(writer.state, "w"));
await writer.takeOver();

async function commit(changes: readonly Change[]): Promise<void> {
  await files.commit(writer.writeOf(changes));
  await writer.commit(changes);
}

const location = "s3://bucket/prefix";
const objectStore = { location, failure: { reason: "Unreachable", message: "connection refused" } };
const registration = registrationOf(1, { clusterId: "c", abilities: [TIERED_STORAGE], objectStore });
await commit(decide(writer.state, { kind: "brokerRegistered", registration }).commits.flat());
await commit(topicCreated(1, 2));
const topicId = topicIdOf(2);
const tiering = {
  isEnabled: true,
  epoch: 1,
  location,
  generation: "c3",
  inherits: ["b2"],
  purges: ["a1"],
  origin: "o",
};
await commit([
  { kind: "partition", row: rowWith({ topicId, awaitsStore: true }) },
  { kind: "topic", row: { topicId, name: "tiered", config: {}, partitionCount: 1, tiering } },
  { kind: "deletion", row: { topicId: topicIdOf(3), name: "deleted", waitingFor: [], purges: ["d4"] } },
]);
await files.close();
const journal = Buffer.from(disk.contentOf("journal")!).toString("base64");
const kept = { journal, shards: [...api.objects.values()], state: orderedState(writer.state) };
writeFileSync(path.join(import.meta.dirname, "tiered-metadata.json"), `${JSON.stringify(kept)}\n`);
