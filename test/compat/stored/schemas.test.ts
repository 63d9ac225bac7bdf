import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { plusRecords } from "#base/ids.ts";
import { baseOffsetOf, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { avro, RegistryScene, record } from "../../../broker/registry/testing/registry-scene.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";
import { READS } from "./schemas.ts";

async function load(file: string): Promise<{ scene: RegistryScene; responses: unknown[] }> {
  const { batches, responses } = JSON.parse(readFileSync(file, "utf8")) as { batches: string[]; responses: unknown[] };
  const log = batches.map((batch) => {
    const bytes = new Uint8Array(Buffer.from(batch, "base64"));
    return { bytes, baseOffset: baseOffsetOf(bytes, 0), nextOffset: plusRecords(lastOffsetOf(bytes, 0), 1) };
  });
  return { scene: await RegistryScene.start({ log }), responses };
}

test.each([WRITERS[0], "dcda1dd", "4fb9bcd", "4770da8", "69ca4b0f"] as const)(
  "written by %s: schemas keep their ids, GUIDs, fingerprints, deletions and settings",
  async (writer) => {
    const { scene, responses } = await load(fixtureOf(writer, "schemas.json"));
    for (const [index, request] of READS.entries()) expect(await scene.ask(request)).toEqual(responses[index]);
  },
);

test("a Schema's level keeps its namespace, and the level that it has replaced", async () => {
  const { scene } = await load(fixtureOf(WRITERS[0], "declared-level.json"));
  const levelFor = (namespace: string) => scene.ask({ operation: "declareLevel", subject: "orders", namespace });
  expect([await levelFor("other"), await levelFor("shop")]).toMatchObject([{ level: "FULL" }, { level: "FORWARD" }]);
});

test("an accepted loss, the setting normalize and ranges of deleted ids are kept", async () => {
  const { scene } = await load(fixtureOf(WRITERS[0], "schema-additions.json"));
  expect(await scene.textOf(1)).toBe(40403);
  expect(await scene.ask({ operation: "getConfig", subject: "orders" })).toMatchObject({
    normalize: true,
    inheritsLevel: true,
  });
  await scene.ask({ operation: "setMode", mode: "IMPORT", force: true });
  expect(await scene.ask({ operation: "getById", id: 9, subject: "former" })).toBe(42205);
  expect(await scene.register(":.deleted:a", avro('"int"', { id: 9 }))).toBe(-42205);
  expect(await scene.register("B", avro(record("B"), { id: 3 }))).toBe(-42205);
});

test("a subject keeps the namespace that created it", async () => {
  const { scene } = await load(fixtureOf(WRITERS[0], "subject-creators.json"));
  const creators = ["version", "level", "mode", "foreign"].map(scene.partition.creatorOf);
  expect(creators).toEqual(["shop", "shop", "shop", null]);
});
