import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { deleteShareGroupOffsets } from "#protocol/apis/92-delete-share-group-offsets.ts";
import { skipStoreCheck } from "#protocol/apis/32004-skip-store-check.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { deleteAcl, storeAcls } from "../../client/admin/acl-requests.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { ReassignAdmin } from "../../client/admin/reassign-admin.ts";
import { requestStoreCheckSkip } from "../../client/admin/skip-requests.ts";
import { requestDeletion, requestPartitions, requestTopic } from "../../client/admin/topic-requests.ts";
import { deleteCredentials, storePassword } from "../../client/admin/user-requests.ts";
import { nodePorts } from "../../client/network/node-ports.ts";
import type { ClientPorts } from "../../client/ports.ts";
import { LiveSite, untilCoordinatorIsReady } from "../harness/live-site.ts";

const IN_DOUBT = "an earlier attempt of this request may have succeeded";
const site = new LiveSite();
const clients: AdminClient[] = [];
let access: BrokerAccess;
let admin: AdminClient;

beforeAll(async () => {
  await site.started("-f", "examples/user.yaml", "--port", "0", "--brokers", "1");
  access = await brokerAccess({ data: site.folder });
  admin = new AdminClient(access);
});
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});
afterAll(() => {
  admin.close();
  return site.dispose();
});

/** A client that loses the first response of `api` with its connection. `meanwhile` runs before the client notices. */
function losing(api: { key: number }, meanwhile = (): Promise<unknown> => Promise.resolve()): AdminClient {
  let isArmed = true;
  const connect: ClientPorts["connect"] = (address, options) => {
    let isLosing = false;
    const socket = nodePorts.connect(address, {
      ...options,
      onData: (chunk) => (isLosing ? void meanwhile().finally(() => socket.destroy()) : options.onData(chunk)),
    });
    return {
      destroy: () => socket.destroy(),
      write(chunks, onWritten) {
        if (isArmed && Buffer.concat(chunks).readInt16BE(4) === api.key) [isArmed, isLosing] = [false, true];
        socket.write(chunks, onWritten);
      },
    };
  };
  const client = new AdminClient({ ...access, ports: { ...nodePorts, connect } });
  clients.push(client);
  return client;
}

const topic = (name: string) => ({ name, partitions: 1, replicationFactor: 1, configs: { "retention.ms": "60000" } });

const recreate = (name: string) => async (): Promise<void> => {
  await requestDeletion(admin, name, { ifExists: true });
  await requestTopic(admin, { ...topic(name), configs: {} });
};

test("a topic is created, grown and deleted once, and each repetition is a conflict", async () => {
  expect(await requestTopic(losing(createTopics), topic("a"))).toBe(true);
  await expect(requestTopic(losing(createTopics), topic("a"))).rejects.toThrow("already exists");
  await requestPartitions(losing(createPartitions), "a", 2);
  await expect(requestPartitions(losing(createPartitions), "a", 2)).rejects.toThrow("already has");
  expect(await requestDeletion(losing(deleteTopics), "a")).toBe(true);
  await expect(requestDeletion(losing(deleteTopics), "a")).rejects.toThrow("does not exist");
});

test("a retry neither claims nor deletes another client's topic with the same name", async () => {
  await expect(requestTopic(losing(createTopics, recreate("b")), topic("b"))).rejects.toThrow(IN_DOUBT);
  expect(await requestDeletion(losing(deleteTopics, recreate("b")), "b")).toBe(true);
  expect(await admin.partitionCount("b")).toBe(1);
  await expect(requestDeletion(losing(deleteTopics, recreate("c")), "c")).rejects.toThrow("was created during");
  expect(await admin.partitionCount("c")).toBe(1);
});

test("an ACL counts as deleted only if it existed", async () => {
  const acl: AclRow = {
    resourceType: "TOPIC",
    resourceName: "orders",
    patternType: "LITERAL",
    principal: "User:alice",
    host: "*",
    operation: "READ",
    permission: "ALLOW",
  };
  await storeAcls(admin, [acl]);
  expect(await deleteAcl(losing(deleteAcls), acl)).toBe(true);
  expect(await deleteAcl(losing(deleteAcls), acl)).toBe(false);
});

test("a user is created and deleted", async () => {
  await storePassword(losing(alterUserScramCredentials), { user: "alice", password: "secret", isNew: true });
  await expect(deleteCredentials(losing(alterUserScramCredentials), "alice")).resolves.toBeUndefined();
});

test.each([
  ["classic", offsetDelete.key],
  ["share", deleteShareGroupOffsets.key],
] as const)("the last offsets of a %s group are deleted", async (kind, key) => {
  const offsets = [{ topic: "orders", partition: 0, offset: 0n }];
  await untilCoordinatorIsReady(admin, kind);
  await new GroupAdmin(admin).commit(kind, kind, offsets);
  await new GroupAdmin(losing({ key })).deleteOffsets(kind, kind, offsets);
  expect(await new GroupAdmin(admin).committed(kind, kind)).toEqual([]);
});

test("a rejection that the client cannot attribute mentions the earlier attempt", async () => {
  const place = { topic: "orders", partition: 0 };
  const [outcome] = await new ReassignAdmin(losing(alterPartitionReassignments)).alter([{ ...place, replicas: null }]);
  expect(outcome?.refusal).toContain(IN_DOUBT);
  const skip = requestStoreCheckSkip(losing(skipStoreCheck), { ...place, validateOnly: false });
  await expect(skip).rejects.toThrow(IN_DOUBT);
});
