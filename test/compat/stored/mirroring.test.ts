import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { replaceFile } from "#ports/disk.ts";
import { decodeMetadata } from "../../../broker/backup/format/metadata-codec.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { storedOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { stateIn } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { MIRRORED_ROW, PROMOTED_ROW, PROMOTION } from "./mirroring.ts";
import type { StoredShards } from "./shards.ts";

const stored = JSON.parse(readFileSync(path.join(import.meta.dirname, "mirroring.json"), "utf8")) as {
  readonly journal: string;
  readonly shards: StoredShards["shards"];
  readonly backupMetadata: string;
};

test("a journal, MetadataShards and a backup keep a mirrored topic and a promotion", async () => {
  const disk = new MemoryDisk();
  await replaceFile(disk, "journal", Buffer.from(stored.journal, "base64"));
  const { state } = await new FileStore({ disk, clock: nodeClock, logger: silent }).load();
  const api = new FakeApi();
  for (const object of stored.shards) api.put(object);
  const backup = decodeMetadata(Buffer.from(stored.backupMetadata, "base64"));
  for (const opened of [state, storedOf(await stateIn(api)), backup]) {
    const topics = [MIRRORED_ROW, { closedLogs: PROMOTED_ROW.closedLogs }];
    expect(opened).toMatchObject({ topics, promotions: [PROMOTION] });
  }
});
