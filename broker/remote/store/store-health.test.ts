import { expect, test } from "@jest/globals";
import { TieredScene } from "../../tiering/testing/tiered-scene.ts";

/** The reasons that the controller has heard, without repetitions. "" is a store that works. */
function reasons({ said }: TieredScene): string[] {
  const all = said.flatMap((one) =>
    one.type === "register" || one.type === "heartbeat" ? [one.objectStore?.failure?.reason ?? ""] : [],
  );
  return all.filter((reason, index) => reason !== all[index - 1]);
}

test("a store that fails the probe is logged once, is reported, and gets no uploads until it passes", async () => {
  const scene = new TieredScene();
  let repair = (): void => {};
  await scene.start(1, (store) => void (repair = store.fail({}, "AccessDenied").end));
  await scene.produce(4);
  await scene.run(2000);
  expect(scene.lines.filter((line) => line.includes("object store"))).toHaveLength(1);
  expect(scene.store().count({ key: "/topics/" })).toBe(0);
  expect(scene.metric("tidemark_object_store_available")).toBe(0);
  repair();
  await scene.run(500);
  expect(reasons(scene)).toEqual(["Probing", "AccessDenied", ""]);
  expect(scene.ranges()).toEqual(["0-4"]);
});

test("a short outage is not reported to the controller, and a long one is reported once", async () => {
  const scene = await TieredScene.start();
  await scene.run(2000);
  const short = scene.store().fail();
  await scene.produce(4);
  short.end();
  await scene.run(2000);
  expect(reasons(scene)).toEqual(["Probing", ""]);
  scene.store().fail();
  await scene.produce(4);
  await scene.run(5000);
  expect(reasons(scene)).toEqual(["Probing", "", "Unavailable"]);
  expect(scene.metric("tidemark_object_store_errors_total")).toBeGreaterThan(0);
});

test("a broker leaves a topic alone whose objects are in another store", async () => {
  const scene = new TieredScene();
  await scene.setTopic({ tiering: { location: "s3://elsewhere" } });
  await scene.start(1);
  await scene.produce(4);
  expect(scene.bucket.keys("/topics/")).toEqual([]);
});
