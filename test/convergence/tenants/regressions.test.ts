import { expect, test } from "@jest/globals";
import { TenantRun } from "./run.ts";
import { type ClientRequest, type Event, HOME } from "./scenario.ts";

const settle: Event = { kind: "settle" };
const allow: Event = { kind: "tenant", namespace: "red", terms: { maxPartitions: 3 } };
const topicWith = (partitions: number): Event => ({
  kind: "topic",
  namespace: "red",
  name: "red.a",
  spec: { partitions },
});
const userOf = (topics: string): Event => ({
  kind: "user",
  namespace: "red",
  name: "app",
  permissions: [{ topics, allow: "All" }],
});
const send = (namespace: string, action: ClientRequest["action"], ...topics: string[]): Event => ({
  kind: "requests",
  requests: topics.map((topic) => ({ namespace, user: "app", action, topic, partitions: 2 })),
});
const reuse = [send(HOME, "delete", "red.a"), send(HOME, "create", "red.a")];

test.each<[string, Event[]]>([
  ["a Topic that waits for its namespace gets the limits of the same edit", [topicWith(4), settle, allow]],
  [
    "the ACLs on a tenant's topic do not open a foreign topic that reuses its name",
    [{ ...allow, terms: {} }, topicWith(1), userOf("red.a"), settle, ...reuse],
  ],
  [
    "concurrent creations stay within the limit, also after a failover",
    [
      allow,
      userOf("red.*"),
      settle,
      send("red", "create", "red.a", "red.b"),
      { kind: "restartOperator" },
      settle,
      send("red", "create", "red.x.a"),
    ],
  ],
  [
    "a broker with stale metadata does not let a tenant delete a foreign topic",
    [
      allow,
      userOf("red.*"),
      settle,
      { kind: "staleBroker" },
      send(HOME, "create", "red.a"),
      send("red", "delete", "red.a"),
    ],
  ],
])("%s", async (_, events) => {
  expect(await new TenantRun({ kind: "tenants", commitMs: 0, events }).execute()).toBeNull();
});
