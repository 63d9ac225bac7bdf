import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { plusRecords } from "#base/ids.ts";
import { baseOffsetOf, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { RegistryScene } from "../../../broker/registry/testing/registry-scene.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";
import { READS } from "./schemas.ts";

test.each([WRITERS[0], "dcda1dd"] as const)(
  "written by %s: schemas keep their ids, GUIDs, fingerprints, deletions and settings",
  async (writer) => {
    const text = readFileSync(fixtureOf(writer, "schemas.json"), "utf8");
    const { batches, responses } = JSON.parse(text) as { batches: string[]; responses: unknown[] };
    const log = batches.map((batch) => {
      const bytes = new Uint8Array(Buffer.from(batch, "base64"));
      return { bytes, baseOffset: baseOffsetOf(bytes, 0), nextOffset: plusRecords(lastOffsetOf(bytes, 0), 1) };
    });
    const scene = await RegistryScene.start({ log });
    for (const [index, request] of READS.entries()) expect(await scene.ask(request)).toEqual(responses[index]);
  },
);
