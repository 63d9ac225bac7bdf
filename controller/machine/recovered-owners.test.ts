import { expect, test } from "@jest/globals";
import { controllerEpoch, topicId } from "#base/ids.ts";
import { apply } from "./apply.ts";
import { recoveredChanges } from "./recovered-metadata.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, stateOf } from "./state.ts";
import { rowWith } from "./testing/rows.ts";

const id = topicId("a".repeat(32));
const unbound = { namespace: "apps", name: "orders", uid: "u-1", deletionPolicy: "Delete" } as const;
const owner = { ...unbound, lineage: "before" };
const empty = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
const owned = apply(
  empty,
  [
    { kind: "partition", row: rowWith({ topicId: id }) },
    { kind: "topic", row: { topicId: id, name: "orders", config: {}, partitionCount: 1, owner } },
    { kind: "security", rows: { decoyKey: "key", users: [{ name: "app", verifiers: {}, owner }], acls: [] } },
  ],
  FIRST_VERSION,
);

test.each([
  ["brokers", empty, snapshotRows(owned)],
  ["the store itself", owned, null],
])("a recovery from %s keeps the owners of topics and users, without their lineage", (_, state, kept) => {
  const after = apply(state, recoveredChanges(state, { kept, epoch: controllerEpoch(1000) }), FIRST_VERSION);
  expect([after.topics.get(id)?.owner, after.security.users.get("app")?.owner]).toEqual([unbound, unbound]);
});
