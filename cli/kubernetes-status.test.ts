import { expect, test } from "@jest/globals";
import { clusterReport } from "./kubernetes-status.ts";

const conditions = [{ type: "Ready", status: "True", reason: "Serving", message: "3 of 3 brokers are serving." }];

test("the report has the conditions, and the pending deletions with their remedies", () => {
  const topics = [{ name: "orders", resource: "team/orders", deleteAt: "2027-01-01T01:00:00Z" }];
  const pendingTopicDeletions = { count: 3, topics, message: "To keep a topic, apply its Topic." };
  expect(clusterReport("apps/shop", { conditions, pendingTopicDeletions }, 0).split("\n").slice(2)).toEqual([
    "CONDITION  STATUS  REASON   MESSAGE",
    "Ready      True    Serving  3 of 3 brokers are serving.",
    "",
    "TOPIC   WILL BE DELETED AT    DELETED RESOURCE",
    "orders  2027-01-01T01:00:00Z  team/orders",
    "and 2 more",
    "To keep a topic, apply its Topic.",
  ]);
});

test("the report of a Cluster without a status points to the operator", () => {
  expect(clusterReport("apps/shop", {}, 0)).toContain("is the operator running?");
});

test("the report warns of a status without a recent heartbeat", () => {
  const status = { conditions, lastHeartbeatTime: "1970-01-01T00:00:00Z" };
  expect(clusterReport("apps/shop", status, 90_000)).not.toContain("stale");
  expect(clusterReport("apps/shop", status, 180_000)).toMatch(/stale.*\n.*acks=all writes fail/);
});

test("demoted and suspect brokers are listed", () => {
  const conditions = [{ type: "Degraded", status: "True", reason: "BrokerDemoted", message: "" }];
  const demotedBrokers = [{ id: 1, since: "2027-01-02T08:00:00Z", message: "slow disk" }];
  const status = { conditions, demotedBrokers, suspectBrokers: [{ id: 2, message: "pauses" }] };
  expect(clusterReport("apps/shop", status, 0).split("\n").slice(-2)).toEqual([
    "1       demoted  2027-01-02T08:00:00Z  slow disk",
    "2       suspect  -                     pauses",
  ]);
});
