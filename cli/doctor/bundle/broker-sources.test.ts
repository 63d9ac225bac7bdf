import { expect, test } from "@jest/globals";
import { describeClusterEvents } from "#protocol/apis/32002-describe-cluster-events.ts";
import { AdminClient } from "../../../client/admin/admin-client.ts";
import { type Dial, directDial } from "../../../client/network/dial.ts";
import { NOWHERE_PORT } from "../../../client/network/probing-dial.ts";
import { ScriptedBroker } from "../../../client/testing/scripted-broker.ts";
import { PLAIN } from "../../client/client-security.ts";
import { timeline } from "./broker-sources.ts";

test("the timeline is read from a broker that was too busy to answer the first probe", async () => {
  const noEvents = { throttleTimeMs: 0, clusterId: "c", isRecording: true, events: [] };
  const broker = (await ScriptedBroker.started()).on(describeClusterEvents, () => noEvents);
  let probes = 0;
  const dial: Dial = { ...directDial, find: async (at) => (++probes === 1 ? { ...at, port: NOWHERE_PORT } : at) };
  const client = new AdminClient({ brokers: [broker.address], name: "test", dial, security: PLAIN, close() {} });
  try {
    expect(await timeline(client)).toEqual([]);
  } finally {
    client.close();
    broker.close();
  }
});
