import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, test } from "@jest/globals";
import type { AdminRequest } from "#contract/admin-calls.ts";
import { LocalTopics } from "../../cli/up/local-topics.ts";
import { TestCluster } from "../../controller/testing/cluster.ts";
import type { Topic } from "../../operator/resources/topic.ts";

const TOPIC: Topic = {
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Topic",
  metadata: { name: "t" },
  spec: { clusterRef: { name: "shop" }, replicationFactor: 3 },
};

test.each(["before", "after"])("up warns once of a replication factor that is blocked %s the start", async (when) => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.createTopic("t", [[1, 2]]);
  const respond = async (request: IncomingMessage): Promise<object> =>
    request.method === "POST" ? cluster.admin((await json(request)) as AdminRequest) : cluster.controller.status();
  await using server = createServer((request, response) => {
    void respond(request).then((body) => response.end(JSON.stringify(body)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const controller = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, token: "token" };
  const lines: string[] = [];
  const say = (line: string): void => void lines.push(line);
  const links = { clock: cluster.clock, controller: () => controller, isStopping: () => false, say };
  const topics = new LocalTopics([TOPIC], links);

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
