import { expect, test } from "@jest/globals";
import { Comparison } from "./comparison.ts";
import type { RegistryApi } from "./registry-api.ts";
import type { StoredVersion } from "./snapshot.ts";

const VERSION = { subject: "a", version: 1, id: 1, schemaType: "AVRO", schema: '"int"', references: [] };
const withMetadata = (metadata?: object): StoredVersion =>
  ({ ...VERSION, isDeleted: false, metadata }) as StoredVersion;
const OWNED = { properties: { owner: "shop" } };

test.each<[object | undefined, object | undefined, boolean]>([
  [OWNED, undefined, false],
  [OWNED, { properties: { owner: "other" } }, false],
  [{ ...OWNED, tags: {}, sensitive: null }, OWNED, true],
  [{ sensitive: [] }, undefined, true],
])("the metadata %j equals the target's %j: %s", (original, copy, isSame) => {
  const comparison = new Comparison({} as RegistryApi, new Map([["a", [withMetadata(copy)]]]));
  expect(comparison.hasSameMetadata(withMetadata(original))).toBe(isSame);
});
