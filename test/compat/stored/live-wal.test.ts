import { readFileSync, truncateSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { LiveSite } from "../../harness/live-site.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { fixtureOf } from "./fixtures.ts";
import { FIXTURE, recordOf, segmentOf, type StoredLiveWal, TOPIC } from "./live-wal.ts";

let site: LiveSite;
beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

test("a killed broker's write-ahead log restores the acknowledged records that its segments have lost", async () => {
  const stored = JSON.parse(readFileSync(fixtureOf("69ca4b0f", `${FIXTURE}.json`), "utf8")) as StoredLiveWal;
  unpack(fixtureOf("69ca4b0f", `${FIXTURE}.tar.gz`), site);
  for (const [partition, size] of stored.earlierSizes.entries()) {
    truncateSync(path.join(site.folder, segmentOf(partition)), size);
  }
  await site.started(...plainClusterOption(site));
  const acknowledged = stored.earlierSizes.flatMap((_, partition) =>
    Array.from({ length: stored.rounds }, (_, round) => recordOf({ partition, round })),
  );
  const read = await site.command(["consume", TOPIC]);
  expect(read.trimEnd().split("\n").sort()).toEqual(acknowledged.sort());
});
