import { ABILITIES, TIERED_STORAGE } from "#contract/abilities.ts";
import { decide } from "../../../controller/machine/decide.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { rowWith } from "../../../controller/machine/testing/rows.ts";
import { topicCreated, topicIdOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/*
 * Writes tiered-metadata.json: the same commits of format 7 in a controller's journal file and in MetadataShards, where
 * the tiered topic is only in the journal. Run it in a checkout of the version whose metadata it is to be.
 */

const location = "s3://bucket/prefix";
const objectStore = { location, failure: { reason: "Unreachable", message: "connection refused" } };
const registration = registrationOf(1, { clusterId: "c", abilities: [...ABILITIES, TIERED_STORAGE], objectStore });
const topicId = topicIdOf(2);
const tiering = {
  isEnabled: true,
  epoch: 1,
  location,
  generation: "c3",
  inherits: ["b2"],
  purges: ["a1"],
  origin: "o",
};
await writeMetadataFixture("tiered-metadata.json", [
  (state) => decide(state, { kind: "brokerRegistered", registration }).commits.flat(),
  () => topicCreated(1, 2),
  () => [
    { kind: "partition", row: rowWith({ topicId, awaitsStore: true }) },
    { kind: "topic", row: { topicId, name: "tiered", config: {}, partitionCount: 1, tiering } },
    { kind: "deletion", row: { topicId: topicIdOf(3), name: "deleted", waitingFor: [], purges: ["d4"] } },
  ],
]);
