import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { offset, type TimestampMs } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import { TimeSlices } from "#base/time-slices.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { decodeSnapshot } from "../../../broker/storage/producers/producer-snapshot.ts";
import { valuesOf } from "../../../broker/storage/testing/log-fixture.ts";
import type { Manifest } from "../../../broker/remote/format/manifest.ts";
import { remoteStateOf } from "../../../broker/remote/format/manifest-codec.ts";
import { ObjectKeys } from "../../../broker/remote/format/object-keys.ts";
import { ManifestCache } from "../../../broker/remote/read/manifest-cache.ts";
import { RemoteReader } from "../../../broker/remote/read/remote-reader.ts";
import type { ReadReplica } from "../../../broker/remote/read/segment-catalog.ts";
import { fixtureOf, STORE_WRITERS } from "./fixtures.ts";
import { ABORTED, CLUSTER_ID, MANIFEST_ID, PARTITION } from "./store-objects.ts";

test.each(STORE_WRITERS)("written by %s: remote segments have records, aborts, times and producers", async (writer) => {
  const store = new MemoryObjectStore();
  const stored = JSON.parse(readFileSync(fixtureOf(writer, "store-objects.json"), "utf8")) as Record<string, string>;
  for (const [key, text] of Object.entries(stored)) {
    store.objects.set(key, { bytes: new Uint8Array(Buffer.from(text, "base64")), modifiedMs: 0 });
  }
  const keys = new ObjectKeys(CLUSTER_ID);
  const manifests = new ManifestCache({ store, keys });
  const remote = remoteStateOf((await manifests.get(PARTITION, MANIFEST_ID)) as Manifest);
  const epochs = [
    { epoch: 1, startOffset: 0 },
    { epoch: 4, startOffset: 3 },
  ];
  expect(remote).toMatchObject({ startOffset: 0, endOffset: 5, maxTimestampMs: 2000, epochs });

  const clock = new FakeClock();
  const reader = new RemoteReader<ReadReplica>({
    ...{ store, keys, manifests, clock, logger: silent, slices: new TimeSlices(clock) },
    ...{ bytesPerSecond: () => 1e9, onBadSegment: () => {}, onBadManifest: () => {} },
  });
  const replica = {
    ...PARTITION,
    topic: "t",
    log: { remote, logStart: offset(0), localStart: offset(5) },
    notify() {},
  };
  const limits = { endOffset: offset(5), maxBytes: 1000 };
  reader.read(replica, offset(0), limits);
  await settle();
  const read = reader.read(replica, offset(0), limits);
  expect(read.kind === "records" && [valuesOf(read.chunks), read.aborted]).toEqual([["a", "b", "aborted"], [ABORTED]]);
  expect(await reader.offsetForTimestamp(replica, 1500 as TimestampMs)).toMatchObject({ offset: 4, leaderEpoch: 4 });
  const { producerSnapshot } = await reader.restartPoint(replica);
  expect([...decodeSnapshot(producerSnapshot, 0)!.describe()]).toMatchObject([{ producerId: 7, openSince: -1 }]);
});
