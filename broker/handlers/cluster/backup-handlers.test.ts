import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { AclRow, Operation } from "#contract/acls.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { DESCRIBE_OPERATIONS, describeBackup, NO_TIME } from "#protocol/apis/32006-describe-backup.ts";
import { ALTER_OPERATIONS, alterBackup } from "#protocol/apis/32007-alter-backup.ts";

const { CLUSTER_AUTHORIZATION_FAILED: DENIED, INVALID_REQUEST, INVALID_TOPIC_EXCEPTION, NONE } = kafkaErrors;
const common = { target: { clusterId: null, timeMs: NO_TIME, name: null, allowPartial: false }, timeoutMs: 1000 };

/** A broker without an object store, whose anonymous client has `operation` on the cluster. */
function brokerGranting(operation: Operation): TestBroker {
  const broker = new TestBroker({ authorization: { superUsers: [], mode: "Enforce" } });
  const acl: AclRow = {
    ...{ resourceType: "CLUSTER", resourceName: "kafka-cluster", patternType: "LITERAL", operation },
    ...{ principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" },
  };
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
  broker.apply({ brokerConfigs: [{ broker: "", config: { "audit.log.enable": "true" } }] });
  broker.admin = async () => ({ kind: "resumeRetention", errorCode: NONE, errorMessage: null, topics: ["orders"] });
  return broker;
}

const alter = (broker: TestBroker, operation: number, fields: object = {}) =>
  broker.connect().request(alterBackup, 0, {
    ...{ ...common, operation, name: "copy", topic: "orders", isForced: false, validateOnly: false },
    ...{ pins: ["audit"], generations: ["a1", "b1"], ...fields },
  });

const described = async (broker: TestBroker, operation: number): Promise<number> =>
  (await broker.connect().request(describeBackup, 0, { ...common, operation, isQuick: false })).errorCode;

test("every change requires ALTER on the cluster, and a denied one is audited too", async () => {
  const broker = brokerGranting("DESCRIBE");
  for (const operation of Object.values(ALTER_OPERATIONS))
    expect((await alter(broker, operation)).errorCode).toBe(DENIED);
  expect(broker.asked).toEqual([]);
  const audited = broker.lines.filter(({ message }) => message === "audit: change").map(({ fields }) => fields);
  expect(audited).toMatchObject(
    [
      "pin copy created",
      "pin copy deleted",
      "topic orders restored as copy",
      "retention resumed for topic orders",
      "object store accepted",
      "pins [audit] and generations [a1,b1] deleted",
    ].map((what) => ({ what, outcome: "CLUSTER_AUTHORIZATION_FAILED" })),
  );
});

test("describing requires DESCRIBE on the cluster", async () => {
  const broker = brokerGranting("CREATE");
  for (const operation of Object.values(DESCRIBE_OPERATIONS)) expect(await described(broker, operation)).toBe(DENIED);
  expect(await described(brokerGranting("DESCRIBE"), DESCRIBE_OPERATIONS.status)).toBe(NONE);
});

test("retention is resumed without an object store, which the other operations need", async () => {
  const broker = brokerGranting("ALTER");
  expect(await alter(broker, ALTER_OPERATIONS.resumeRetention)).toMatchObject({ errorCode: NONE, topics: ["orders"] });
  expect((await alter(broker, ALTER_OPERATIONS.pin)).errorMessage).toContain("no object store");
  expect(await described(broker, DESCRIBE_OPERATIONS.list)).toBe(INVALID_REQUEST);
});

test("bad operations and names are rejected, and validateOnly hides no change from the audit log", async () => {
  const broker = brokerGranting("ALTER");
  expect([await described(broker, 9), (await alter(broker, 9)).errorCode]).toEqual([INVALID_REQUEST, INVALID_REQUEST]);
  expect((await alter(broker, ALTER_OPERATIONS.restoreTopic, { name: "a b" })).errorCode).toBe(INVALID_TOPIC_EXCEPTION);
  const preview = await alter(broker, ALTER_OPERATIONS.resumeRetention, { topic: null, validateOnly: true });
  expect(preview).toMatchObject({ errorCode: NONE, topics: [] });
  const unaudited = await alter(broker, ALTER_OPERATIONS.pin, { validateOnly: true });
  expect([unaudited.errorCode, broker.asked]).toEqual([INVALID_REQUEST, []]);
});

test("the APIs are advertised once the cluster has had a restore", async () => {
  const broker = new TestBroker();
  const isListed = async (): Promise<boolean> => {
    const request = { clientSoftwareName: "c", clientSoftwareVersion: "1", clusterId: null, nodeId: -1 };
    const { apiKeys } = await broker.connect().request(apiVersions, 3, request);
    return apiKeys.some(({ apiKey }) => apiKey === alterBackup.key);
  };
  expect(await isListed()).toBe(false);
  broker.apply({ restore: { phase: "resolving" } });
  expect(await isListed()).toBe(true);
});
