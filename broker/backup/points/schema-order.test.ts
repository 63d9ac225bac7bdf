import { expect, test } from "@jest/globals";
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import { endsOf, INTERVAL_MS, ORDERS, PointsScene } from "./testing/points-scene.ts";

/** The scene's second topic is the registry's. The scene still finds it by its former name. */
class SchemasScene extends PointsScene {
  constructor() {
    super({});
    const topics = this.otherRows.topics!.map((row, at) => (at === 1 ? { ...row, name: SCHEMAS_TOPIC } : row));
    this.otherRows = { ...this.otherRows, topics };
  }
}

test("a restore point has the schema of a record that was written during its round", async () => {
  const scene = new SchemasScene();
  for (const id of [1, 2, 3]) await scene.start(id);
  await scene.run(100);
  let hasWritten = false;
  scene.beforeStep = async (step, broker) => {
    if (step !== "records" || broker !== 1 || hasWritten) return;
    hasWritten = true;
    await scene.write(OFFSETS_TOPIC);
    await scene.write(ORDERS);
  };
  await scene.setBackup({ isEnabled: true });
  await scene.run(3 * INTERVAL_MS);
  expect(endsOf((await scene.points())[0]!)).toEqual([1, 1, 0]);
});
