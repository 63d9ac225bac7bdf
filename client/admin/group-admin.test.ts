import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { GroupAdmin } from "./group-admin.ts";

/** The first DeleteGroups fails with a retriable error, and its retry finds no group. */
async function deleteWithRetry(groupState: "Empty" | "Dead"): Promise<void> {
  const broker = await ScriptedBroker.started();
  const errorCodes = [kafkaErrors.COORDINATOR_NOT_AVAILABLE, kafkaErrors.GROUP_ID_NOT_FOUND];
  const group = { errorCode: 0, groupId: "g", groupState, protocolType: "", protocolData: "", members: [] };
  broker
    .on(findCoordinator, () => ({ errorCode: 0, nodeId: 0, host: "127.0.0.1", port: broker.port, coordinators: [] }), 0)
    .on(describeGroups, () => ({ groups: [group] }), 0)
    .on(deleteGroups, () => ({ throttleTimeMs: 0, results: [{ groupId: "g", errorCode: errorCodes.shift()! }] }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  await new GroupAdmin(client).delete("g").finally(() => {
    client.close();
    broker.close();
  });
}

test("a deletion succeeds if an attempt that failed has deleted the group", async () => {
  await expect(deleteWithRetry("Empty")).resolves.toBeUndefined();
});

test("a retried deletion of a group that never existed fails", async () => {
  await expect(deleteWithRetry("Dead")).rejects.toThrow("group g does not exist");
});
