import { writeFileSync } from "node:fs";
import path from "node:path";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { batchOf } from "../../../broker/storage/testing/log-fixture.ts";
import { StoredPartition, stamped } from "../../../broker/remote/read/testing/stored-partition.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { ABORTED } from "./store-objects.ts";

/* Writes store-objects.json. Run it in a checkout of the version whose objects these are to be. */

const store = new MemoryObjectStore();
const partition = new StoredPartition(store);
const options = { aborted: [ABORTED], blockBytes: 1 };
const producer = { id: ABORTED.producerId, epoch: 0, baseSequence: 0 };
partition.append([batchOf(["a", "b"]), batchOf(["aborted"], { producer, isTransactional: true })], options);
const marker = endMarker({ producerId: producer.id, producerEpoch: 0, coordinatorEpoch: 0, isCommit: false }, 1000);
partition.appendStamped(stamped([marker, batchOf(["c"], { timestamp: 2000 })], { baseOffset: 3, epoch: 4 }), options);
const objects = store.keys().map((key) => [key, Buffer.from(store.objects.get(key)!.bytes).toString("base64")]);
const text = JSON.stringify(Object.fromEntries(objects), null, 2);
writeFileSync(path.join(import.meta.dirname, "store-objects.json"), `${text}\n`);
