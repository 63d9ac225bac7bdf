import { expect, test } from "@jest/globals";
import { RegistryErrorCode, type SubmittedSchema } from "#contract/registry.ts";
import { avro, RegistryScene, record, referrer } from "./testing/registry-scene.ts";

/** References `A` through `HasA` as version 1 of subject a, and directly as given. */
const diamond = (subject: string, version: number): SubmittedSchema => {
  const indirect = referrer("HasA", "has-a");
  return { ...indirect, references: [...indirect.references, { name: "A", subject, version }] };
};

async function started(): Promise<RegistryScene> {
  const scene = await RegistryScene.start();
  for (const subject of ["a", "same"]) await scene.register(subject, record("A", "x"));
  await scene.register("a", record("A", "x", "y"));
  await scene.register("has-a", referrer("A", "a"));
  return scene;
}

test("the references of a new version may share a name only if they name the same schema", async () => {
  const scene = await started();
  expect(await scene.register("root", diamond("same", 1))).toBeGreaterThan(0);
  expect(await scene.register("root", diamond("a", 2))).toBe(-RegistryErrorCode.invalidSchema);
  const check = { operation: "checkCompatibility", subject: "root", schema: diamond("a", 2), verbose: true } as const;
  expect(await scene.ask(check)).toEqual({ is_compatible: false, messages: [expect.stringContaining("name 'A'")] });
});

test("a schema with two schemas under one name can be imported, looked up and registered again", async () => {
  const [scene, subject, schema] = [await started(), "root", diamond("a", 2)];
  await scene.ask({ operation: "setMode", subject, mode: "IMPORT", force: true });
  expect(await scene.register(subject, avro(schema, { id: 50, version: 1 }))).toBe(50);
  await scene.ask({ operation: "setMode", subject, mode: "READWRITE", force: true });
  expect(await scene.ask({ operation: "lookUp", subject, schema })).toMatchObject({ id: 50 });
  expect(await scene.register(subject, schema)).toBe(50);
});
