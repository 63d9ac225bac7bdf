import { expect, test } from "@jest/globals";
import { avro, RegistryScene, record, referrer } from "./testing/registry-scene.ts";

test("the number of a lost version that is still referenced is not given to another schema", async () => {
  const before = await RegistryScene.start();
  const lostId = await before.register("a", record("A", "x"));
  const lostBatch = before.log.at(-1);
  await before.register("referrer", referrer("A", "a"));

  const scene = await RegistryScene.start({ log: before.log.filter((batch) => batch !== lostBatch) });
  await scene.clock.advance(1000);
  const other = await scene.ask({ operation: "register", subject: "a", schema: avro(record("A", "y")) });
  expect(other).toMatchObject({ version: 2 });

  await scene.ask({ operation: "setMode", subject: "a", mode: "IMPORT", force: true });
  expect(await scene.register("a", avro(record("A", "x"), { id: lostId, version: 1 }))).toBe(lostId);
});
