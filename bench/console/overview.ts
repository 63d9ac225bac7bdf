import { readdirSync } from "node:fs";
import path from "node:path";
import { sleep } from "../../test/harness/measurement/machine.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { packagedCommand } from "../../test/harness/systems/packaged.ts";
import { makeTopic, signal } from "../../test/harness/systems/system.ts";
import { report, type Size, startCluster } from "./bench.ts";
import { startConsole } from "./console-process.ts";
import { launchBrowser, TimedPage } from "./timed-page.ts";

const TOPIC = { name: "orders", partitions: 60 };
/** The console polls once a second. The kills are spread over that interval. */
const POLL_MS = 1000;

/** All scripts, styles and images that the package has, as the console sends them. */
export async function measureAssets(): Promise<void> {
  await using cluster = await startCluster({ isAlone: true });
  await using running = await startConsole(cluster);
  const names = readdirSync(path.dirname(await packagedCommand())).filter((name) =>
    /^web-.*\.(js|css|svg)$/.test(name),
  );
  let sizeBytes = 0;
  for (const name of names) {
    const response = await fetch(`${running.url}assets/${name}`, { headers: { "accept-encoding": "gzip" } });
    await response.arrayBuffer();
    const length = response.headers.get("content-length");
    if (!response.ok || length === null) throw new Error(`the console does not serve ${name} with a length`);
    sizeBytes += Number(length);
  }
  report(`compressed assets (${names.length} files)`, [sizeBytes / 1000], { unit: "kB", aim: "under 150" });
}

/** Each round is the first visit to a new console process, including the login. */
export async function measureFirstPaint({ rounds }: Size): Promise<void> {
  await using cluster = await startCluster();
  await makeTopic(cluster.brokers[0]!, TOPIC);
  await using browser = await launchBrowser();
  const timesMs: number[] = [];
  // The first round is not counted: a user's browser is already running and has loaded its fonts.
  for (let round = 0; round <= rounds; round++) {
    await using running = await startConsole(cluster);
    await using page = await TimedPage.open(browser);
    timesMs.push(await page.showOverview(running.address));
  }
  report("first paint of the summary and the partition map", timesMs.slice(1), { unit: "ms", aim: "within 500" });
}

export async function measureFailover({ rounds }: Size): Promise<void> {
  await using browser = await launchBrowser();
  const timesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await using cluster = await startCluster({ restartsBrokers: false });
    await makeTopic(cluster.brokers[0]!, TOPIC);
    await using running = await startConsole(cluster);
    await using page = await TimedPage.open(browser);
    await page.showOverview(running.address);
    const leader = (await leadersOf(cluster, TOPIC.name))[round]!;
    await sleep(POLL_MS * (1 + round / rounds));
    timesMs.push(await page.timeUntil(".summary-warning, .summary-bad", () => signal(leader.pid, "SIGKILL")));
  }
  report("from killing a leader until the overview shows it", timesMs, { unit: "ms", aim: "within 2000" });
}
