import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { isInDoubt } from "./change-request.ts";
import { GroupAdmin } from "./group-admin.ts";

const { COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP } = kafkaErrors;

/** DescribeGroups returns `described`, and each DeleteGroups returns the next of `errorCodes`. */
async function deleteGroup(
  described: { groupState?: string; errorCode?: number },
  errorCodes: number[],
): Promise<void> {
  const broker = await ScriptedBroker.started();
  const group = { errorCode: 0, groupId: "g", groupState: "Empty", protocolType: "", protocolData: "", members: [] };
  broker
    .on(findCoordinator, () => ({ errorCode: 0, nodeId: 0, host: "127.0.0.1", port: broker.port, coordinators: [] }), 0)
    .on(describeGroups, () => ({ groups: [{ ...group, ...described }] }), 0)
    .on(deleteGroups, () => ({ throttleTimeMs: 0, results: [{ groupId: "g", errorCode: errorCodes.shift()! }] }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  await new GroupAdmin(client).delete("g").finally(() => {
    client.close();
    broker.close();
  });
}

test("a deletion succeeds if an attempt that failed has deleted the group", async () => {
  await expect(deleteGroup({}, [COORDINATOR_NOT_AVAILABLE, GROUP_ID_NOT_FOUND])).resolves.toBeUndefined();
});

test("a retried deletion of a group that never existed fails", async () => {
  const deletion = deleteGroup({ groupState: "Dead" }, [COORDINATOR_NOT_AVAILABLE, GROUP_ID_NOT_FOUND]);
  await expect(deletion).rejects.toThrow("group g does not exist");
});

test("a user who may not describe a group can still delete it", async () => {
  await expect(deleteGroup({ errorCode: GROUP_AUTHORIZATION_FAILED }, [0])).resolves.toBeUndefined();
});

test("the rejection of a retried deletion is in doubt", async () => {
  expect(await deleteGroup({}, [COORDINATOR_NOT_AVAILABLE, NON_EMPTY_GROUP]).catch(isInDoubt)).toBe(true);
});

test.each(["classic", "share"] as const)(
  "a %s group's rejected commit is in doubt only after a retry",
  async (kind) => {
    const broker = await ScriptedBroker.started();
    const errorCodes = [NON_EMPTY_GROUP, COORDINATOR_NOT_AVAILABLE, NON_EMPTY_GROUP];
    const partitions = () => [{ partitionIndex: 0, errorCode: errorCodes.shift()! }];
    broker
      .on(
        findCoordinator,
        () => ({ errorCode: 0, nodeId: 0, host: "127.0.0.1", port: broker.port, coordinators: [] }),
        0,
      )
      .on(offsetCommit, () => ({ topics: [{ name: "t", partitions: partitions() }] }), 2)
      .on(alterShareGroupOffsets, () => ({ throttleTimeMs: 0, errorCode: errorCodes.shift()!, responses: [] }));
    const client = new AdminClient({
      brokers: [broker.address],
      name: "c",
      dial: directDial,
      security: {},
      close() {},
    });
    const commit = () => new GroupAdmin(client).commit("g", kind, []).catch(isInDoubt);
    const doubts = [await commit(), await commit()];
    client.close();
    broker.close();
    expect(doubts).toEqual([false, true]);
  },
);

test("a share group's offset that cannot be read fails only the resets of its topic", async () => {
  const broker = await ScriptedBroker.started();
  const partition = { partitionIndex: 0, startOffset: -1, leaderEpoch: -1, lag: -1, errorMessage: null };
  const partitions = [{ ...partition, errorCode: COORDINATOR_NOT_AVAILABLE }];
  const topics = [{ topicName: "t", topicId: "00".repeat(16), partitions }];
  const group = { groupId: "g", topics, errorCode: 0, errorMessage: null };
  broker
    .on(findCoordinator, () => ({ errorCode: 0, nodeId: 0, host: "127.0.0.1", port: broker.port, coordinators: [] }), 0)
    .on(describeShareGroupOffsets, () => ({ throttleTimeMs: 0, groups: [group] }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  const read = (topic: string) =>
    new GroupAdmin(client).committed("g", "share", [{ topic, partition: 0 }]).catch(String);
  const results = [await read("t"), await read("other")];
  client.close();
  broker.close();
  expect(results).toEqual([expect.stringContaining("cannot read the offset of group g in t-0"), []]);
});
