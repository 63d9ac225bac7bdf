import { topicId } from "#base/ids.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import {
  BACKED_UP,
  backedUpTopic,
  having,
  LOCATION,
  offerOf,
  POINT,
} from "../../../controller/testing/backup-cluster.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/*
 * Writes backup-metadata.json: format 8 of a cluster that is being restored, has a backup, and has deleted a topic that
 * it was restoring. Run it in a checkout of the version whose metadata it is to be.
 */

const backupOptions = { ...BACKED_UP, restore: { brokerCount: 1, isSecured: false, allowOpen: false } };
const host = { storeIdentity: "o", incarnation: "c3" };
const after =
  (event: Event) =>
  (state: State): Change[] =>
    decide({ ...state, backupOptions, host }, event).commits.flat();

const registration = registrationOf(1, { clusterId: "c", ...having({ store: LOCATION, hasSource: true }) });
const offer = offerOf({ topics: [backedUpTopic("plain"), backedUpTopic("tiered", { isTiered: true })] });
const undo = { point: POINT, topic: backedUpTopic("plain"), newName: "undo", newTopicId: topicId("b".repeat(32)) };
await writeMetadataFixture("backup-metadata.json", [
  () => [{ kind: "restore", row: { phase: "awaitingBrokers" } }],
  after({ kind: "brokerRegistered", registration }),
  after({ kind: "clusterRestoreRequested", request: offer, start: 0 }),
  after({ kind: "backupReviewed" }),
  after({
    kind: "topicRestoreRequested",
    request: {
      ...{ kind: "restoreTopic", ...undo, leaderEpochMax: 0, hasHistory: false, validateOnly: false },
      defaults: { brokerConfigs: [], staticConfig: {} },
    },
    start: 0,
  }),
  after({
    kind: "topicsDeleteRequested",
    request: { kind: "deleteTopics", topics: [{ name: "undo", topicId: null }] },
  }),
]);
