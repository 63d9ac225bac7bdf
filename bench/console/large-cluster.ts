import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { say } from "../figures/context.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import { ask } from "../../test/harness/protocol/ask.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { coordinatorOf } from "../../test/harness/protocol/coordinator.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { makeTopic, type Running, until, withConnection } from "../../test/harness/systems/system.ts";
import { report, type Size, startCluster } from "./bench.ts";
import { startConsole } from "./console-process.ts";
import { launchBrowser, TimedPage } from "./timed-page.ts";

const TOPIC_PARTITIONS = 100;
const SCROLL_STEPS = 30;
const TASK = { unit: "ms", aim: "none, or short (0 means under 50 ms)" };

/** Returns whether this broker is the group's coordinator and has stored the offset. */
async function commit(
  connection: Connection,
  { groupId, topic }: { groupId: string; topic: string },
): Promise<boolean> {
  const partition = {
    partitionIndex: 0 as PartitionIndex,
    committedOffset: 0 as Offset,
    committedLeaderEpoch: -1 as LeaderEpoch,
    committedMetadata: "",
  };
  const request = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    topics: [{ name: topic, partitions: [partition] }],
  };
  return (await ask(connection, offsetCommit, 7, request)).topics[0]?.partitions[0]?.errorCode === 0;
}

/** Every partition has one replica and one record. Every group has no members, and lags by that record. */
async function fill(cluster: Running, { partitions, groups }: Size): Promise<void> {
  await coordinatorOf(cluster.brokers, "first");
  // The total includes the existing partitions, because the map draws single partitions only up to 10,000.
  const existing = (await leadersOf(cluster, OFFSETS_TOPIC)).length + (await leadersOf(cluster, "usable")).length;
  const topics: string[] = [];
  for (let left = partitions - existing; left > 0; left -= TOPIC_PARTITIONS) {
    const name = `topic-${topics.length}`;
    await makeTopic(cluster.brokers[0]!, { name, partitions: Math.min(left, TOPIC_PARTITIONS), replicas: 1 });
    await writeToEach(cluster, name);
    topics.push(name);
  }
  const missing = new Set(Array.from({ length: groups }, (_, index) => index));
  const commitAll = async (connection: Connection): Promise<void> => {
    const commits = [...missing].map(async (index) => {
      const group = { groupId: `group-${index}`, topic: topics[index % topics.length]! };
      if (await commit(connection, group)) missing.delete(index);
    });
    await Promise.all(commits);
  };
  await until(
    "a commit of every group",
    async () => {
      for (const broker of cluster.brokers) await withConnection(broker, commitAll);
      return missing.size === 0 || undefined;
    },
    { limitMs: 60_000 },
  );
}

/** The share of one core that each set of processes uses during `windowMs`, in percent. */
async function cpuPercents(sets: readonly (readonly number[])[], windowMs: number): Promise<number[]> {
  const [before, startMs] = [sets.map(cpuSeconds), nowMs()];
  await sleep(windowMs);
  return sets.map((pids, at) => ((cpuSeconds(pids) - before[at]!) * 100_000) / (nowMs() - startMs));
}

async function measureTable(page: TimedPage, { label, path }: { label: string; path: string }): Promise<void> {
  const shownMs = await page.follow(path, `table[aria-label="${label}"] tbody a`);
  report(`  ${label}: time to show`, [shownMs], { unit: "ms" });
  await page.page.locator(`table[aria-label="${label}"] tbody a`).first().hover();
  for (let step = 0; step < SCROLL_STEPS; step++) {
    await page.page.mouse.wheel(0, 1000);
    await sleep(30);
  }
  report(`  ${label}: longest task while opening and scrolling`, [await page.takeLongestTaskMs()], TASK);
}

export async function measureLargeCluster(size: Size): Promise<void> {
  await using cluster = await startCluster();
  await fill(cluster, size);
  say(`${size.partitions} partitions and ${size.groups} groups:`);
  await using running = await startConsole(cluster);
  // The console samples offsets every 5 s, so the window has to span several samples.
  const windowMs = 2.5 * size.windowMs;
  const [idlePercent = 0] = await cpuPercents([cluster.pids], windowMs);
  await using browser = await launchBrowser();
  await using page = await TimedPage.open(browser);
  report("  Overview: time to show", [await page.showOverview(running.address)], { unit: "ms" });
  await sleep(size.windowMs);
  report("  Overview: longest task while opening", [await page.takeLongestTaskMs()], TASK);
  const [consolePercent = 0, brokersPercent = 0] = await cpuPercents([[running.pid], cluster.pids], windowMs);
  report("  Overview: longest task while open", [await page.takeLongestTaskMs()], TASK);
  report("  CPU of the console with the overview open", [consolePercent], { unit: "% of a core" });
  report("  CPU of the cluster with the overview open", [brokersPercent], { unit: "% of a core" });
  report("  CPU of the cluster before a page was opened", [idlePercent], { unit: "% of a core" });
  await measureTable(page, { label: "Topics", path: "/topics" });
  await measureTable(page, { label: "Groups", path: "/groups" });
  report("  resident memory of the console", [residentBytes(running.pid) / 1e6], { unit: "MB" });
}
