import { Scenario } from "../../../controller/machine/testing/scenario.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes surplus-copy.json: the metadata after the lossy election of a replica whose move was cancelled. */

const scenario = new Scenario();
const commands = [
  "register 1",
  "register 2",
  "create t on=1",
  "reassign t-0=2",
  "reassign t-0=",
  "register 1 life=b disk=9",
  "ends t-0 1=empty",
  "ends t-0 1=empty 2=records(epoch:0,end:20,highWatermark:10)",
];
for (const command of commands) scenario.run(command);
const { brokers, topics, partitions } = scenario.state;
await writeMetadataFixture("surplus-copy.json", [
  () => [
    ...brokers.values().map((broker) => ({ kind: "broker", broker }) as const),
    ...[...partitions.values()].flat().map((row) => ({ kind: "partition", row }) as const),
    ...topics.values().map((row) => ({ kind: "topic", row }) as const),
  ],
]);
