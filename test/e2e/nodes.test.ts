import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, jest, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { controllerOf } from "../../cli/client/running.ts";
import { requestController } from "../../cli/local/controller-client.ts";
import { customResource } from "../harness/custom-resource.ts";
import { byKey, LiveSite, linesOf } from "../harness/live-site.ts";

jest.setTimeout(180_000);

const site = new LiveSite();
afterAll(() => site.dispose());

function fileWith(spec: object): string {
  const cluster = customResource("Cluster", { name: "large" }, { replicas: 4, ...spec });
  const ofTopic = {
    clusterRef: { name: "large" },
    partitions: 8,
    replicationFactor: 2,
    config: { "min.insync.replicas": "1" },
  };
  const topic = customResource("Topic", { name: "orders" }, ofTopic);
  const file = path.join(site.folder, "large.yaml");
  writeFileSync(file, `${JSON.stringify(cluster)}\n---\n${JSON.stringify(topic)}\n`);
  return file;
}

async function areApart(): Promise<boolean> {
  const isApart = (replicas: readonly number[]) =>
    replicas.length === 2 && replicas.filter((id) => id < 2).length === 1;
  return (await site.status()).partitions.every(({ replicas }) => isApart(replicas));
}

test("with brokersPerNode replicas move apart, and every record outlives the brokers of one node", async () => {
  const first = await site.started("-f", fileWith({}));
  await site.produce("orders", linesOf(500));
  const onOneNode = [{ topic: "orders", partition: 0, replicas: [brokerId(0), brokerId(1)] }];
  await requestController(controllerOf(site.folder), {
    kind: "alterReassignments",
    partitions: onOneNode,
    mayChangeReplicationFactor: false,
  });
  await until(async () => (await site.partition("orders"))?.replicas.join() === "0,1");
  await site.stop(first);

  await site.started("-f", fileWith({ brokersPerNode: 2 }), "--no-restart");
  await until(async () => (await areApart()) && site.isWhole());
  site.killBroker(0);
  site.killBroker(1);
  await until(async () => (await site.status()).partitions.every(({ leader }) => leader >= 2));
  await site.produce("orders", linesOf(500, 500));
  expect(byKey(await site.consume("orders"))).toEqual(byKey(linesOf(1000)));
});
