import { readFileSync } from "node:fs";
import { describe, expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { replaceFile } from "#ports/disk.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { decodeRoot } from "../../../operator/adapters/kubernetes/shard-codec.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { stateIn, tookOver } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { fixtureOf, STORE_WRITERS } from "./fixtures.ts";
import { orderedState, type StoredShards } from "./shards.ts";

describe.each(STORE_WRITERS)("written by %s", (writtenBy) => {
  const text = readFileSync(fixtureOf(writtenBy, "tiered-metadata.json"), "utf8");
  const stored = JSON.parse(text) as StoredShards & { readonly journal: string };

  test("a controller's journal of format 7 is read whole", async () => {
    const journal = Buffer.from(stored.journal, "base64");
    expect(journal.includes('"format":7')).toBe(true);
    const disk = new MemoryDisk();
    await replaceFile(disk, "journal", journal);
    const { state, version } = await new FileStore({ disk, clock: nodeClock, logger: silent }).load();
    expect(orderedState(stateOf(state, version, {}))).toMatchObject({ ...stored.state });
  });

  test("MetadataShards of format 7 are read whole, and keep their deletions without the journal", async () => {
    const api = new FakeApi();
    for (const object of stored.shards) api.put(object);
    const root = (): object => decodeRoot(api.objects.get("demo-root")!);
    expect(orderedState(await stateIn(api))).toMatchObject({ ...stored.state });
    expect(root()).toMatchObject({ format: 7, journal: {} });
    const writer = await tookOver(api, "today");
    await writer.store.handOn();
    expect(root()).toMatchObject({ shards: expect.anything() });
    const next = await tookOver(api, "next");
    expect(orderedState(next.state).deletions).toEqual(stored.state.deletions);
  });
});
