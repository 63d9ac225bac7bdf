import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { until } from "../../cli/up/testing/site.ts";
import { byKey, LiveSite, linesOf } from "./live-site.ts";

const RESOURCES = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: four}
spec: {replicas: 4}
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata: {name: orders}
spec: {clusterRef: {name: four}, partitions: 4, replicationFactor: 3, config: {min.insync.replicas: 2}}
`;

const site = new LiveSite();
afterAll(() => site.dispose());

test("a healed cluster survives the loss of a second broker, and the first gets its replicas back", async () => {
  const file = path.join(site.folder, "four.yaml");
  writeFileSync(file, RESOURCES);
  const run = await site.started("-f", file, "--no-restart");
  const assignments = async (): Promise<(readonly number[])[]> =>
    (await site.status())?.partitions.map(({ replicas }) => replicas) ?? [];
  const written: string[] = [];
  const write = async (): Promise<void> => {
    const lines = linesOf(200, written.length);
    await site.produce("orders", lines, "--acks", "all");
    written.push(...lines);
  };
  await write();
  const original = await assignments();

  site.killBroker(3);
  await write();
  expect(await site.told("configs", "set", "--broker", "all", "replica.reassign.after.ms=1000")).toMatchObject({
    code: 0,
  });
  await until(async () => {
    await write();
    return (await site.isWhole()) && !(await assignments()).flat().includes(brokerId(3));
  });
  site.killBroker(2);
  await write();

  await site.stop(run);
  await site.started("-f", file);
  await until(async () => JSON.stringify(await assignments()) === JSON.stringify(original));
  expect(byKey(await site.consume("orders"))).toEqual(byKey(written));
});
