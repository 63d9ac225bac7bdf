import { readFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { mirrorStatus } from "../../../client/admin/mirror-status.ts";
import type { RegistryApi } from "../../../client/schemas/registry/registry-api.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { appendToMirror, withAdminOf, withRegistryOf } from "../clients.ts";
import { plainClusterOption, unpack } from "./archive.ts";
import { fixtureOf } from "./fixtures.ts";
import { ENCODED, LEVEL, MIRRORED, PROMOTED, SCHEMAS, SOFT_DELETED, UP_OPTIONS } from "./migrated.ts";

const NEW_SCHEMA = { schemaType: "AVRO", schema: '"bytes"', references: [] };

let site: LiveSite;
let store: LiveSite;
beforeEach(() => {
  [site, store] = [new LiveSite(), new LiveSite()];
});
afterEach(() => Promise.all([site.dispose(), store.dispose()]));

const produce = (topic: string) => site.run(["produce", topic, "--data", site.folder], "new\n").told();

/** The offset and value of each committed record. */
async function recordsOf(topic: string): Promise<string[]> {
  const { code, out, err } = await site.told("consume", topic, "--format", "%o %v\\n");
  expect({ code, err }).toEqual({ code: 0, err: "" });
  return out.split("\n").slice(0, -1);
}

async function expectSchemas(registry: RegistryApi): Promise<void> {
  for (const stored of SCHEMAS) {
    const { id, subject, version: _, ...schema } = stored;
    expect(await registry.schemaById(id, null)).toMatchObject(schema);
    // A lookup fails if the fingerprint of the schema has changed.
    expect(await registry.lookUp(subject, schema, { deleted: true })).toMatchObject({ ...stored });
  }
  expect(await registry.versions(SOFT_DELETED.subject)).toEqual([2]);
  expect(await registry.effectiveLevel(LEVEL.subject)).toBe(LEVEL.level);
  expect(await site.json("consume", ENCODED.topic)).toMatchObject({ offset: 0, value: ENCODED.value });
}

async function expectMirroredTopic(): Promise<void> {
  const { topic, records, logEnd } = MIRRORED;
  expect(await produce(topic)).toMatchObject({ code: 1, err: expect.stringContaining("is a read-only mirror") });
  await withAdminOf(site.folder, async (admin) => {
    const status = await mirrorStatus(admin, [topic]);
    expect(status?.topics).toMatchObject([
      { mirror: { state: "copying" }, copiedConfig: { "retention.ms": "-1" }, partitions: [{ logStart: 2, logEnd }] },
    ]);
    await appendToMirror(admin, { topic, at: logEnd, value: "resumed" });
  });
  expect(await recordsOf(topic)).toEqual([...records, `${logEnd} resumed`]);
}

async function expectPromotedTopic(): Promise<void> {
  const { topic, records, logEnd } = PROMOTED;
  const status = await withAdminOf(site.folder, (admin) => mirrorStatus(admin, [topic]));
  expect(status).toMatchObject({ topics: [{ mirror: null }], promotions: [{ name: topic, isForced: false }] });
  expect(await produce(topic)).toMatchObject({ code: 0, err: "" });
  expect(await recordsOf(topic)).toEqual([...records, `${logEnd} new`]);
}

/** @returns the id of a new schema. */
async function expectContent(): Promise<number> {
  await expectMirroredTopic();
  await expectPromotedTopic();
  return withRegistryOf(site.folder, async (registry) => {
    await expectSchemas(registry);
    return registry.register("new-value", NEW_SCHEMA);
  });
}

test("a data directory of 0.4.0 opens with its schemas, its mirrored topic and its promoted topic", async () => {
  unpack(fixtureOf("dcda1dd", "migrated.tar.gz"), site);
  expect(readFileSync(path.join(site.folder, "controller", "journal")).includes('"format":9')).toBe(true);
  await site.started(...UP_OPTIONS, ...plainClusterOption(site));
  expect(await expectContent()).toBe(SCHEMAS.length + 1);
});

test("a backup of 0.4.0 restores its schemas, its mirrored topic and its promoted topic", async () => {
  unpack(fixtureOf("dcda1dd", "migrated-backup.tar.gz"), store);
  await site.started(...UP_OPTIONS, "--restore", store.folder);
  // The backed-up cluster may have issued further ids, so new ids follow from the clock.
  expect(await expectContent()).toBeGreaterThan(100_000_000);
});
