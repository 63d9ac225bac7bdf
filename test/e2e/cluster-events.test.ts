import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import type { ClusterEvent } from "#contract/cluster-events.ts";
import { until } from "#testing/until.ts";
import { clusterEvents, topicDetails } from "../../client/admin/cluster-events.ts";
import { timelineOf } from "../../client/admin/timeline.ts";
import { KafkaClient } from "../../client/kafka-client.ts";
import type { Connection } from "../../client/network/connection.ts";
import { addressOf, directDial } from "../../client/network/dial.ts";
import { linesOf, LiveSite } from "../harness/live-site.ts";

const CLUSTER = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: shared}
spec:
  replicas: 3
  listeners: [{port: 9092, authentication: {}}]
  authorization: {}
`;

const site = new LiveSite();
let client: KafkaClient | undefined;

afterEach(() => {
  client?.close();
  return site.dispose();
});

/** Polls until the broker has an event with this cause, and returns all events up to that one. */
async function eventsUntil(connect: () => Promise<Connection>, cause: string): Promise<readonly ClusterEvent[]> {
  let events: readonly ClusterEvent[] = [];
  await until(async () => {
    // A restarting broker refuses connections.
    const page = await connect()
      .then((connection) => clusterEvents(connection, null))
      .catch(() => null);
    events = page?.events ?? [];
    return events.some((event) => event.cause === cause);
  });
  return events.slice(0, events.findIndex((event) => event.cause === cause) + 1);
}

test("a tenant sees why its leader changed, equally on all brokers, and nothing of other topics", async () => {
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, CLUSTER);
  await site.started("-f", file);
  for (const topic of ["orders", "secrets"]) await site.json("topics", "create", topic, "--partitions", "1");
  const { password } = await site.json<{ password: string }>("users", "create", "alice");
  await site.json("acls", "add", "alice", "describe", "--topic", "orders");
  await site.produce("orders", linesOf(10));
  const brokers = site.clusterFile().brokers.map(({ kafka }) => kafka);
  const security = { sasl: { mechanism: "SCRAM-SHA-512", username: "alice", password } } as const;
  const alice = new KafkaClient({ brokers, dial: directDial, security }, { clientId: "t", requestTimeoutMs: 30_000 });
  client = alice;
  const to = (id: number) => (): Promise<Connection> => alice.connection(addressOf(brokers[id]!));

  const leader = await site.leaderOf("orders");
  const survivor = (leader + 1) % 3;
  const details = await topicDetails(await to(leader)(), null);
  expect(details).toMatchObject([{ name: "orders", owner: null, ledPartitions: [{ partition: 0 }] }]);
  expect(details?.[0]?.ledPartitions[0]?.sizeBytes).toBeGreaterThan(100);
  const { cursor } = (await clusterEvents(await to(leader)(), null))!;

  site.killBroker(leader);
  const events = await eventsUntil(to(survivor), "restart-after-crash");
  expect(JSON.stringify(events)).not.toContain("secrets");
  expect(events.filter(({ cause }) => cause === "topic-created")).toHaveLength(1);
  const news = (await clusterEvents(await to(survivor)(), cursor))!.events;
  expect(timelineOf(news).at(-1)).toMatchObject({
    cause: expect.stringContaining(`Broker ${leader} went down: `),
    effect: "orders-0 elected a new leader; orders-0 lost an in-sync replica",
  });
  expect(await eventsUntil(to(leader), "restart-after-crash")).toEqual(events);
});
