import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, test } from "@jest/globals";
import type { AdminRequest } from "#contract/admin-calls.ts";
import { LocalTopics } from "../../cli/up/local-topics.ts";
import type { ClusterLinks } from "../../cli/up/registration.ts";
import { TestCluster } from "../../controller/testing/cluster.ts";
import type { Topic } from "../../operator/resources/topic.ts";

const TOPIC: Topic = {
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Topic",
  metadata: { name: "t" },
  spec: { clusterRef: { name: "shop" }, replicationFactor: 3 },
};

/** Serves the controller's routes that `tidemark up` uses. */
async function serve(
  cluster: TestCluster,
  say: ClusterLinks["say"],
): Promise<AsyncDisposable & { links: ClusterLinks }> {
  const respond = async (request: IncomingMessage): Promise<object> =>
    request.method === "POST" ? cluster.admin((await json(request)) as AdminRequest) : cluster.controller.status();
  const server = createServer((request, response) => {
    void respond(request).then((body) => response.end(JSON.stringify(body)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const controller = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, token: "token" };
  const links = { clock: cluster.clock, controller: () => controller, isStopping: () => false, say };
  return { links, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

test("up keeps the settings that a Topic omits, and gives the old value of those that it changes", async () => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.createTopic("t", [[1, 2, 3]], { "cleanup.policy": "compact", "retention.ms": "-1" });
  await using served = await serve(cluster, () => {});
  const topic = { ...TOPIC, spec: { ...TOPIC.spec, config: { "retention.ms": "5" } } };
  const applied = await new LocalTopics([topic], served.links).apply();
  expect(applied).toEqual([{ what: "topic t", did: "set retention.ms=5 (was -1)" }]);
  expect(cluster.controller.status().topics[0]?.config).toEqual({ "cleanup.policy": "compact", "retention.ms": "5" });
});

test.each(["before", "after"])("up warns once of a replication factor that is blocked %s the start", async (when) => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.createTopic("t", [[1, 2]]);
  const lines: string[] = [];
  await using served = await serve(cluster, (line) => void lines.push(line));
  const topics = new LocalTopics([TOPIC], served.links);

  if (when === "after") {
    await topics.apply();
    const partitions = [{ topic: "t", partition: 0, replicas: null }];
    await cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: true });
  }
  cluster.broker(3).die();
  await cluster.pass(10_000);
  if (when === "before") await topics.apply();
  await topics.continueMoves();
  await topics.continueMoves();
  expect(lines).toEqual([expect.stringMatching(/^warning: topic t: .+ too few brokers are running/)]);
});
