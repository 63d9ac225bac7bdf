import { Scenario } from "../../../controller/machine/testing/scenario.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes power-loss.json: synced partitions with a torn replica, and with a loss check that awaits a synced replica. */

const scenario = new Scenario();
const commands = [
  ...["register 1", "register 2", "register 3"],
  ...["create t on=1,2,3 flush.messages=1", "create u on=1,3 flush.messages=1", "synced t-0", "synced u-0"],
  "lost 1 2 3",
  "register 1 life=b boot=2 damaged=u-0 torn",
  "register 2 life=b boot=2",
  "ends t-0 1=records(epoch:0,end:20,highWatermark:10) 2=records(epoch:0,end:20,highWatermark:10) UncleanShutdown",
];
for (const command of commands) scenario.run(command);
const { brokers, topics, partitions } = scenario.state;
await writeMetadataFixture("power-loss.json", [
  () => [
    ...brokers.values().map((broker) => ({ kind: "broker", broker }) as const),
    ...[...partitions.values()].flat().map((row) => ({ kind: "partition", row }) as const),
    ...topics.values().map((row) => ({ kind: "topic", row }) as const),
  ],
]);
