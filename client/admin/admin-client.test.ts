import { expect, test } from "@jest/globals";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { directDial } from "../network/dial.ts";
import { NOWHERE_PORT } from "../network/probing-dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";

test("a request to all brokers succeeds once a failed broker has left the metadata", async () => {
  const broker = await ScriptedBroker.started();
  const failed = [{ nodeId: 1, host: "127.0.0.1", port: NOWHERE_PORT }];
  broker
    .on(metadata, () => ({
      brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }, ...failed.splice(0)],
      topics: [],
    }))
    .on(listGroups, () => ({ errorCode: 0, groups: [] }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  const responses = await client.requestFromAll(listGroups, { statesFilter: [], typesFilter: [] }).finally(() => {
    client.close();
    broker.close();
  });
  expect([...responses.keys()]).toEqual([0]);
});
