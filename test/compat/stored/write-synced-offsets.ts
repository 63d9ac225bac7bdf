import { brokerId, topicId } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes synced-offsets.json: the metadata of a cluster whose offsets are synced because a user topic is. */

const size = { partitionCount: -1, replicationFactor: -1, assignments: [[brokerId(1)]] };
const topics = [
  { ...size, name: OFFSETS_TOPIC, config: {} },
  { ...size, name: "t", config: { "flush.messages": "1" } },
];
const events: Event[] = [
  { kind: "brokerRegistered", registration: registrationOf(1, { clusterId: "c" }) },
  {
    kind: "topicsCreateRequested",
    request: { kind: "createTopics", topics, validateOnly: false },
    topicIds: [topicId("1".repeat(32)), topicId("2".repeat(32))],
    start: 0,
  },
];
await writeMetadataFixture(
  "synced-offsets.json",
  events.map((event) => (state: State) => decide(state, event).commits.flat()),
);
