import { Scenario } from "../../../controller/machine/testing/scenario.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes releases.json: the metadata with a broker's release, and with the record of a takeover by 0.8.0. */

const scenario = new Scenario();
scenario.run("register 1");
await writeMetadataFixture("releases.json", [
  ({ history, version }) => [
    { kind: "history", history: { ...history, checkedEpoch: version.controllerEpoch } },
    ...scenario.state.brokers
      .values()
      .map((row) => ({ kind: "broker", broker: { ...row, release: "0.8.0" } }) as const),
  ],
]);
