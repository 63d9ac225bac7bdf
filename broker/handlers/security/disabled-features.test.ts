import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { alterReplicaLogDirs } from "#protocol/apis/34-alter-replica-log-dirs.ts";
import { createDelegationToken } from "#protocol/apis/38-create-delegation-token.ts";
import { renewDelegationToken } from "#protocol/apis/39-renew-delegation-token.ts";
import { expireDelegationToken } from "#protocol/apis/40-expire-delegation-token.ts";
import { describeDelegationToken } from "#protocol/apis/41-describe-delegation-token.ts";
import { listTransactions } from "#protocol/apis/66-list-transactions.ts";

const { SECURITY_DISABLED, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED } = kafkaErrors;

describe("who asks for a feature that there is not", () => {
  test.each([1, 2, 3])("is told that there are no access control lists (v%i)", async (version) => {
    const client = new TestBroker().connect();
    const filter = { resourceTypeFilter: 1, resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const any = { ...filter, operation: 1, permissionType: 1 };
    const entry = { resourceType: 2, resourceName: "t", principal: "User:ann", host: "*", operation: 3 };
    const acl = { ...entry, permissionType: 3 };
    const described = await client.request(describeAcls, version, any);
    expect([described.errorCode, described.resources]).toEqual([SECURITY_DISABLED, []]);
    const { results } = await client.request(createAcls, version, { creations: [acl, acl] });
    expect(results.map(({ errorCode }) => errorCode)).toEqual([SECURITY_DISABLED, SECURITY_DISABLED]);
    const { filterResults } = await client.request(deleteAcls, version, { filters: [any] });
    expect(filterResults).toMatchObject([{ errorCode: SECURITY_DISABLED, matchingAcls: [] }]);
  });

  test("gets no delegation token, having no name", async () => {
    const client = new TestBroker().connect();
    const hmac = new Uint8Array(2);
    const answers = [
      await client.request(createDelegationToken, 3, {
        ownerPrincipalType: null,
        ownerPrincipalName: null,
        renewers: [],
        maxLifetimeMs: -1,
      }),
      await client.request(renewDelegationToken, 2, { hmac, renewPeriodMs: 1 }),
      await client.request(expireDelegationToken, 2, { hmac, expiryTimePeriodMs: 1 }),
      await client.request(describeDelegationToken, 3, { owners: null }),
    ];
    for (const { errorCode } of answers) expect(errorCode).toBe(DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  });

  test.each([0, 1, 2])("finds no transactions where there are none (v%i)", async (version) => {
    const asked = { stateFilters: ["Ongoing", "Odd"], producerIdFilters: [] };
    const found = await new TestBroker().connect().request(listTransactions, version, asked);
    expect(found).toMatchObject({ errorCode: 0, unknownStateFilters: ["Odd"], transactionStates: [] });
  });
});

test("a replica is in the broker's one folder, and cannot be moved to another", async () => {
  const broker = new TestBroker();
  broker.addTopic({ name: "t", id: 1 });
  const topics = [{ name: "t", partitions: [0, 1] as PartitionIndex[] }];
  const dirs = ["data", "/other"].map((path) => ({ path, topics }));
  const { results } = await broker.connect().request(alterReplicaLogDirs, 2, { dirs });
  expect(results.map(({ partitions }) => partitions.map(({ errorCode }) => errorCode))).toEqual([
    [0, kafkaErrors.REPLICA_NOT_AVAILABLE],
    [kafkaErrors.LOG_DIR_NOT_FOUND, kafkaErrors.LOG_DIR_NOT_FOUND],
  ]);
});
