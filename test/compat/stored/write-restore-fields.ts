import { writeFileSync } from "node:fs";
import path from "node:path";
import { type LeaderEpoch, offset, type PartitionIndex } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { StoredBackup } from "../../../broker/backup/catalog/stored-backup.ts";
import { snapshotRecord, updateRecord } from "../../../broker/groups/share/coordinator/share-records.ts";
import { putMarker } from "../../../broker/remote/store/marked-store.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import {
  BACKED_UP,
  backedUpTopic,
  having,
  LOCATION,
  offerOf,
  POINT,
} from "../../../controller/testing/backup-cluster.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/*
 * Writes the optional fields that 0.2.0 lacks. pending-restore.json and partial-restore.json have the metadata of an
 * automatic restore before and after its offer; restore-fields.json has objects and share state records.
 */

const restore = { brokerCount: 1, isSecured: false, allowOpen: false, automatic: "only" } as const;
const host = { storeIdentity: "o", incarnation: "c3" };
const after =
  (event: Event) =>
  (state: State): Change[] =>
    decide({ ...state, backupOptions: { ...BACKED_UP, restore }, host }, event).commits.flat();

const objectStore = { location: LOCATION, isMarked: true };
const registration = registrationOf(1, { clusterId: "c", ...having({ store: LOCATION }), objectStore });
const topic = backedUpTopic("__transaction_state", { config: { "min.insync.replicas": "2" } });
const partition = { topicId: topic.topicId, partition: 0 as PartitionIndex };
const offer = offerOf(
  { topics: [topic], staticConfig: { "log.retention.ms": "-1" } },
  {
    isInOwnStore: true,
    isPartial: true,
    lost: [{ ...partition, from: offset(4), to: offset(8), manifestSequence: 2 }],
  },
);
const pending = [
  (): Change[] => [{ kind: "restore", row: { phase: "awaitingBrokers" } }],
  after({ kind: "brokerRegistered", registration }),
  after({ kind: "backupReviewed" }),
];
await writeMetadataFixture("pending-restore.json", pending);
await writeMetadataFixture("partial-restore.json", [
  ...pending,
  after({ kind: "clusterRestoreRequested", request: offer, start: 0 }),
]);

const base64 = (bytes: Uint8Array | null): string => Buffer.from(bytes!).toString("base64");
const store = new MemoryObjectStore({ clock: new FakeClock() });
await putMarker(store, POINT.clusterId);
await new StoredBackup(store, POINT).putMetadata("p", offer.metadata);
const key = { group: "g", ...partition };
const epochs = { snapshotEpoch: 1, stateEpoch: 2, leaderEpoch: 5 as LeaderEpoch, writerEpoch: 4 as LeaderEpoch };
const share = { ...epochs, startOffset: offset(10), batches: [], updates: 0, createdMs: 100 };
const records = [snapshotRecord(key, share, 200), updateRecord(key, share, share)];
const stored = {
  objects: [...store.objects].map(([name, { bytes }]) => [name, base64(bytes)]),
  shareRecords: records.map((record) => [base64(record.key), base64(record.value)]),
};
writeFileSync(path.join(import.meta.dirname, "restore-fields.json"), `${JSON.stringify(stored)}\n`);
