import { topicId } from "#base/ids.ts";
import type { AclRow } from "#contract/acls.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import type { State } from "../../../controller/machine/state.ts";
import { registrationOf } from "../../../controller/machine/testing/registration.ts";
import { writeMetadataFixture } from "./metadata-fixture.ts";

/* Writes tenants.json: the metadata of a tenant with a shared topic, conditional ACLs and an exceeded budget. */

const id = topicId("1".repeat(32));
const tenancy = { namespace: "kafka", adoption: [], creation: [], limits: [{ maxStorageBytes: 1000 }] };
const owner = { namespace: "team", name: "a", uid: "u", deletionPolicy: "Delete" } as const;
const topic = { name: "team.a", partitionCount: 1, replicationFactor: 1, assignments: null, config: {}, owner };
const allowed = {
  resourceType: "TOPIC",
  principal: "User:team.a",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
} as const;
const acls: AclRow[] = [
  { ...allowed, resourceName: "team.", patternType: "PREFIXED", condition: { namespace: "team", prefix: "team." } },
  { ...allowed, resourceName: "team.a", patternType: "LITERAL", condition: { namespace: "team", isOwnTopic: true } },
  {
    ...allowed,
    resourceName: "team.a",
    patternType: "LITERAL",
    operation: "ALL",
    condition: { namespace: "team", prefix: "team.", isLimitedOwnTopic: true },
  },
];
const ownership = {
  topicId: id,
  owner: { ...owner, skipsDeletionDelay: true },
  shares: { read: ["r"], write: ["w"] },
} as const;
const events: Event[] = [
  { kind: "brokerRegistered", registration: registrationOf(1, { clusterId: "c" }) },
  {
    kind: "topicsCreateRequested",
    request: { kind: "createTopics", topics: [topic], validateOnly: false },
    topicIds: [id],
    start: 0,
  },
  { kind: "topicsOwnRequested", request: { kind: "ownTopics", topics: [ownership] } },
  {
    kind: "userManageRequested",
    request: { kind: "manageUser", user: { name: "team.a", owner, verifiers: {}, acls, overlapMs: 0 }, nowMs: 0 },
    decoyKey: "d",
  },
  { kind: "storageMeasured", samples: new Map([["team", { knownBytes: 2000, isConclusive: true }]]) },
];
await writeMetadataFixture(
  "tenants.json",
  events.map(
    (event) =>
      (state: State): Change[] =>
        decide({ ...state, tenancy }, event).commits.flat(),
  ),
);
