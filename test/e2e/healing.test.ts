import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { byKey, LiveSite, linesOf } from "../harness/live-site.ts";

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

async function healAfter(delayMs: number): Promise<void> {
  const setting = `replica.reassign.after.ms=${delayMs}`;
  expect(await site.told("configs", "set", "--broker", "all", setting)).toMatchObject({ code: 0 });
}

test("a healed cluster survives the loss of a second broker, and the first gets its replicas back", async () => {
  const file = path.join(site.folder, "four.yaml");
  writeFileSync(file, RESOURCES);
  const run = await site.started("-f", file, "--no-restart");
  const assignments = async (): Promise<(readonly number[])[]> =>
    (await site.status()).partitions.map(({ replicas }) => replicas);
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
  await healAfter(1000);
  await until(async () => {
    await write();
    return (await site.isWhole()) && !(await assignments()).flat().includes(brokerId(3));
  });
  site.killBroker(2);
  await write();

  // A broker that starts a second later than broker 3 would be healed too, which can reorder the replicas.
  await healAfter(600_000);
  await site.stop(run);
  await site.started("-f", file);
  await until(() => site.isWhole());
  // The delay also limits how long broker 3 must be up before it receives replicas.
  await healAfter(1000);
  await until(async () => JSON.stringify(await assignments()) === JSON.stringify(original));
  expect(byKey(await site.consume("orders"))).toEqual(byKey(written));
});
