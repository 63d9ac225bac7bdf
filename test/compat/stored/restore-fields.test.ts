import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { replaceFile } from "#ports/disk.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { StoredBackup } from "../../../broker/backup/catalog/stored-backup.ts";
import { readShareRecord } from "../../../broker/groups/share/coordinator/share-records.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { markerKeyOf } from "../../../broker/remote/store/marked-store.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { stateIn } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { STORED_DEMOTIONS } from "./demotions.ts";
import { orderedState, type StoredShards } from "./shards.ts";

const read = (name: string): unknown => JSON.parse(readFileSync(path.join(import.meta.dirname, name), "utf8"));
const bytesOf = (base64: string): Buffer => Buffer.from(base64, "base64");
const fields = read("restore-fields.json") as Record<"objects" | "shareRecords", [string, string][]>;

const topic = {
  cappedReplication: { wanted: 3, reached: 1, minIsr: "2" },
  restore: { isInOwnStore: true, lost: [{ partition: 0, from: 4, to: 8, manifestSequence: 2 }] },
};

test.each([
  [
    "pending-restore.json",
    { restore: { automatic: { name: "shop" } }, brokers: [{ objectStore: { isMarked: true } }] },
  ],
  ["backup-check.json", { restore: { backupCheck: { name: "shop", namespace: "apps", ignored: "source" } } }],
  ["backup-check.json", { restore: { successorCheck: { name: "shop", namespace: "apps", ignored: "source" } } }],
  ["partial-restore.json", { restore: { isInOwnStore: true }, topics: [topic] }],
  ["throttled-move.json", { partitions: [{ adding: [2], moveThrottle: 50_000 }] }],
  [
    "replacement-drain.json",
    {
      brokers: [{ replacement: { nodesMin: 1, volume: { claimUid: "u", request: "r", node: "n", rack: null } } }, {}],
      partitions: [{ substitutes: [{ broker: 2, replaces: 1, isPlanned: true }] }],
    },
  ],
  ["demotions.json", { brokers: [...STORED_DEMOTIONS.map((demotion) => ({ demotion })), {}] }],
  ["4770da8/demotions.json", { brokers: [...STORED_DEMOTIONS.map((demotion) => ({ demotion })), {}] }],
  [
    "tenants.json",
    {
      topics: [
        { owner: { skipsDeletionDelay: true }, shares: { read: ["r"], write: ["w"] }, budget: { verdict: "exceeded" } },
      ],
      security: {
        users: [
          {
            conditionalAcls: [
              { condition: { namespace: "team", prefix: "team." } },
              { condition: { isLimitedOwnTopic: true } },
            ],
          },
        ],
        acls: [{ condition: { namespace: "team", isOwnTopic: true } }],
      },
    },
  ],
  ["releases.json", { history: { checkedEpoch: 1 }, brokers: [{ release: "0.8.0" }] }],
  ["synced-offsets.json", { topics: [{ config: { "flush.messages": "1" }, syncsWithUserTopics: true }, {}] }],
  ["surplus-copy.json", { partitions: [{ leader: 2, surplus: [2], knownLoss: { keptEpoch: 0, keptEnd: 20 } }] }],
  ["power-loss.json", { partitions: [{ lossCheck: { awaited: [{ isSynced: true }] } }, { torn: [1] }] }],
  [
    "mirror-annotations.json",
    {
      topics: [
        {
          mirror: { stall: { reason: "SourceTopicDeleted" }, gaps: [{ offsetCount: 5 }], accepted: ["group:billing"] },
        },
      ],
      promotions: [{ missedOffsets: 3 }],
    },
  ],
  [
    "4fb9bcd/fault-fields.json",
    {
      brokers: [{ lacksInodes: true }, { lacksInodes: true }],
      topics: [{ owner: { pendingDeletion: { sinceMs: 1000, deadlineMs: 2000 } } }],
      partitions: [{ damaged: [{ broker: 2, failureEpoch: 0 }] }],
    },
  ],
])("the journal and the MetadataShards of %s keep their optional fields", async (name, expected) => {
  const stored = read(name) as StoredShards & { readonly journal: string };
  const disk = new MemoryDisk();
  await replaceFile(disk, "journal", bytesOf(stored.journal));
  const { state, version } = await new FileStore({ disk, clock: nodeClock, logger: silent }).load();
  const api = new FakeApi();
  for (const object of stored.shards) api.put(object);
  for (const opened of [stateOf(state, version, {}), await stateIn(api)]) {
    expect(orderedState(opened)).toMatchObject({ ...stored.state });
    expect(orderedState(opened)).toMatchObject(expected);
  }
});

test("a store's marker is found, and a backup's metadata has the static config", async () => {
  const store = new MemoryObjectStore({ clock: nodeClock });
  for (const [key, content] of fields.objects) store.objects.set(key, { bytes: bytesOf(content), modifiedMs: 0 });
  expect(await store.get(markerKeyOf("source"))).not.toBeNull();
  const backup = new StoredBackup(store, { clusterId: "source", generation: "a1" });
  expect((await backup.readMetadata({ metadata: "p" })).staticConfig).toEqual({ "log.retention.ms": "-1" });
});

test("share state records have the epoch of their last write", () => {
  const records = fields.shareRecords.map(([key, value]) => readShareRecord(bytesOf(key), bytesOf(value)));
  expect(records).toMatchObject([{ state: { writerEpoch: 4 } }, { update: { writerEpoch: 4 } }]);
});
