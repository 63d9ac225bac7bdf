import { execFileSync } from "node:child_process";
import { afterAll, expect, test } from "@jest/globals";
import { readTopic } from "../../examples/demo/reader.ts";
import { LiveSite } from "../harness/live-site.ts";

const site = new LiveSite();
afterAll(() => site.dispose());

const tidemark = (...args: string[]): string =>
  execFileSync(process.execPath, ["cli/main.ts", ...args, "--data", site.folder], { encoding: "utf8", stdio: "pipe" });

test("the demo reads every record although one of a broker's partitions gets another leader meanwhile", async () => {
  await site.started("--brokers", "2");
  await site.json("topics", "create", "t", "--partitions", "4", "--replication-factor", "2");
  // Each partition needs several fetches.
  const lines = Array.from({ length: 12_000 }, (_, n) => `${n}:${"x".repeat(1000)}`);
  await site.produce("t", lines);
  const replicas = (await site.partition("t"))!.replicas.toReversed().join();
  const keys = new Set<string>();
  await readTopic({ bootstrap: site.clusterFile().bootstrap, topic: "t" }, ({ key }) => {
    if (keys.size === 0) {
      tidemark("reassign", "start", "--topic", "t", "--partition", "0", "--replicas", replicas);
      tidemark("reassign", "elect", "--topic", "t");
    }
    keys.add(key);
  });
  expect(keys.size).toBe(lines.length);
});
