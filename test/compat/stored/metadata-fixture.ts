import { writeFileSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import type { State } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";
import { SHARD_LIMITS } from "../../../operator/adapters/kubernetes/shard-limits.ts";
import { takeoverOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { FakeApi } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { Writer } from "../../../operator/adapters/kubernetes/testing/store-writer.ts";
import { orderedState } from "./shards.ts";

/** Writes the same commits to a controller's journal file and to MetadataShards with a journal, and saves both. */
export async function writeMetadataFixture(
  file: string,
  commits: readonly ((state: State) => readonly Change[])[],
): Promise<State> {
  const api = new FakeApi();
  const writer = await new Writer(api, "w", { limits: { ...SHARD_LIMITS, smallBytesMax: 0 } }).load();
  const disk = new MemoryDisk();
  const files = new FileStore({ disk, clock: nodeClock, logger: silent });
  await files.load();
  await files.commit(takeoverOf(writer.state, "w"));
  await writer.takeOver();

  for (const changesAfter of commits) {
    const changes = changesAfter(writer.state);
    await files.commit(writer.writeOf(changes));
    await writer.commit(changes);
  }
  await files.close();
  const journal = Buffer.from(disk.contentOf("journal")!).toString("base64");
  const kept = { journal, shards: [...api.objects.values()], state: orderedState(writer.state) };
  writeFileSync(path.join(import.meta.dirname, file), `${JSON.stringify(kept)}\n`);
  return writer.state;
}
