import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { METADATA_FILES, MetadataFile } from "../../../broker/control/metadata-file.ts";
import { MetadataImage } from "../../../broker/control/metadata-image.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { STORED_DEMOTIONS } from "./demotions.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";

const cases = ([WRITERS[0], "4770da8"] as const).flatMap((writer) => METADATA_FILES.map((name) => ({ writer, name })));

test.each(cases)(
  "written by $writer: a broker's $name keeps demotions and healsByDefault",
  async ({ writer, name }) => {
    const fixture = fixtureOf(writer, "demotions-copy.json");
    const files = JSON.parse(readFileSync(fixture, "utf8")) as Record<string, string>;
    const disk = new MemoryDisk();
    await replaceFile(disk, name, Buffer.from(files[name]!, "base64"));
    const rows = await new MetadataFile(disk, new MetadataImage()).load();
    expect(rows?.brokers.map(({ demotion }) => demotion)).toEqual([...STORED_DEMOTIONS, undefined]);
    expect(rows?.healsByDefault).toBe(true);
  },
);
