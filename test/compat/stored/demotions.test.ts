import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { METADATA_FILES, MetadataFile } from "../../../broker/control/metadata-file.ts";
import { MetadataImage } from "../../../broker/control/metadata-image.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { STORED_DEMOTIONS } from "./demotions.ts";

const fixture = path.join(import.meta.dirname, "demotions-copy.json");

test.each(METADATA_FILES)("a broker's %s keeps the demotions and healsByDefault", async (name) => {
  const files = JSON.parse(readFileSync(fixture, "utf8")) as Record<string, string>;
  const disk = new MemoryDisk();
  await replaceFile(disk, name, Buffer.from(files[name]!, "base64"));
  const rows = await new MetadataFile(disk, new MetadataImage()).load();
  expect(rows?.brokers.map(({ demotion }) => demotion)).toEqual([...STORED_DEMOTIONS, undefined]);
  expect(rows?.healsByDefault).toBe(true);
});
