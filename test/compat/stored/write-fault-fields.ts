import { Scenario } from "../../../controller/machine/testing/scenario.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes fault-fields.json: metadata with a failed replica, brokers that lack inodes, and a delayed topic deletion. */

const scenario = new Scenario();
for (const command of ["register 1", "register 2", "create t on=1,2", "damage t-0 by=2 failure=x"])
  scenario.run(command);
const { brokers, topics, partitions } = scenario.state;
const shortage = { diskShortage: "refused", lacksInodes: true } as const;
const pendingDeletion = { sinceMs: 1000, deadlineMs: 2000 };
const owner = { namespace: "default", name: "t", uid: "u", deletionPolicy: "Retain", pendingDeletion } as const;
await writeMetadataFixture("fault-fields.json", [
  () => [
    ...brokers.values().map((broker) => ({ kind: "broker", broker: { ...broker, ...shortage } }) as const),
    ...[...partitions.values()].flat().map((row) => ({ kind: "partition", row }) as const),
    ...topics.values().map((row) => ({ kind: "topic", row: { ...row, owner } }) as const),
  ],
]);
