import { producerIdOf } from "#protocol/records/record-batch.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Feature, valuesOf } from "./feature.ts";

export const idempotent: Feature = {
  name: "idempotent producer",
  what:
    "An idempotent producer writes 500 records. Every stored batch has its producer id, and each record is " +
    "stored once.",
  async run({ cluster, driver, topic }) {
    await cluster.makeTopic(topic, { partitions: 1 });
    await driver.run("write", { prefix: "value", count: 500, codec: "none", idempotent: true });
    mustBe("another client reads", await cluster.values(topic), valuesOf("value", 500));
    const ids = await cluster.batches(topic, producerIdOf);
    if (ids.length === 0 || !ids.every((id) => id >= 0)) throw new Error(`stored with producer ids ${ids.join()}`);
  },
};
