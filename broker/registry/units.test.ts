import { beforeEach, expect, test } from "@jest/globals";
import type { CompatibilityLevel } from "#contract/registry.ts";
import { avro, RegistryScene } from "./testing/registry-scene.ts";

const subject = "payments";
const amount = (scale: number, precision = 10): string =>
  JSON.stringify({ type: "bytes", logicalType: "decimal", precision, scale });

let scene: RegistryScene;
beforeEach(async () => {
  scene = await RegistryScene.start();
  await scene.register(subject, amount(2));
});

const setLevel = (level: CompatibilityLevel): Promise<unknown> => scene.ask({ operation: "setConfig", subject, level });
const check = (text: string, version?: "latest" | number): Promise<unknown> =>
  scene.ask({ operation: "checkCompatibility", subject, schema: avro(text), ...(version && { version }) });

test.each(["BACKWARD", "FORWARD", "FULL_TRANSITIVE"] as const)(
  "%s rejects another scale, but not more precision",
  async (level) => {
    await setLevel(level);
    for (const version of [undefined, "latest", 1] as const)
      expect(await check(amount(4), version)).toEqual({ is_compatible: false });
    expect(await scene.register(subject, amount(4))).toBe(-409);
    expect(await scene.register(subject, amount(2, 12))).toBe(2);
  },
);

test("a subject whose versions differ in their scale keeps them, and continues with the latest scale", async () => {
  await setLevel("NONE");
  expect(await scene.register(subject, amount(4))).toBe(2);
  await setLevel("FULL_TRANSITIVE");
  expect(await scene.register(subject, amount(2))).toBe(1);
  expect(await check(amount(2), "latest")).toEqual({ is_compatible: true });
  expect(await scene.register(subject, amount(2, 12))).toBe(-409);
  expect(await scene.register(subject, amount(4, 12))).toBe(3);
});

test("a Protobuf field must hold the values of the latest version only", async () => {
  const register = (type: string, more = ""): Promise<number> =>
    scene.register("ids", {
      ...avro(`syntax = "proto3"; message M { ${type} id = 1; ${more} }`),
      schemaType: "PROTOBUF",
    });
  expect([await register("int64"), await register("int32")]).toEqual([2, -409]);
  await scene.ask({ operation: "setConfig", subject: "ids", level: "NONE" });
  expect(await register("int32")).toBe(3);
  await scene.ask({ operation: "setConfig", subject: "ids", level: "BACKWARD_TRANSITIVE" });
  expect([await register("int32", "bool b = 2;"), await register("int64", "bool b = 2;")]).toEqual([4, 5]);
  expect(await register("int32")).toBe(3);
});

test("an import may change a scale", async () => {
  await scene.ask({ operation: "setMode", subject, mode: "IMPORT", force: true });
  expect(await scene.register(subject, avro(amount(4), { id: 7, version: 2 }))).toBe(7);
});
