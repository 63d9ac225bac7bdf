import { brokerId, topicId } from "#base/ids.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes throttled-move.json: the metadata of a running reassignment that has its own throttle. */

const topic = { name: "t", partitionCount: -1, replicationFactor: -1, assignments: [[brokerId(1)]], config: {} };
const events: Event[] = [
  ...[1, 2].map((id): Event => ({ kind: "brokerRegistered", registration: registrationOf(id, { clusterId: "c" }) })),
  {
    kind: "topicsCreateRequested",
    request: { kind: "createTopics", topics: [topic], validateOnly: false },
    topicIds: [topicId("1".repeat(32))],
    start: 0,
  },
  {
    kind: "reassignmentRequested",
    request: {
      kind: "alterReassignments",
      partitions: [{ topic: "t", partition: 0, replicas: [brokerId(2)] }],
      mayChangeReplicationFactor: false,
      throttleBytesPerSecond: 50_000,
    },
  },
];
await writeMetadataFixture(
  "throttled-move.json",
  events.map(
    (event) =>
      (state: State): Change[] =>
        decide(state, event).commits.flat(),
  ),
);
