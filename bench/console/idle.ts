import { residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import type { Running } from "../../test/harness/systems/system.ts";
import { report, type Size, startCluster } from "./bench.ts";
import { startConsole } from "./console-process.ts";
import { launchBrowser, TimedPage } from "./timed-page.ts";

/** The Kafka requests that the broker has served since it started. */
async function requestCount({ brokers }: Running): Promise<number> {
  const metrics = await (await fetch(brokers[0]!.metricsUrl!)).text();
  const counts = [...metrics.matchAll(/^tidemark_kafka_request_duration_seconds_count\S* (\S+)$/gm)];
  if (counts.length === 0) throw new Error("the broker's metrics count no requests");
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** Before the first page is opened, and after a page that showed records is closed. */
export async function measureIdle({ windowMs, settleMs }: Size): Promise<void> {
  await using cluster = await startCluster({ isAlone: true });
  await using running = await startConsole(cluster);
  const observe = async (when: string, durationMs: number): Promise<void> => {
    const before = await requestCount(cluster);
    await sleep(durationMs);
    const requests = (await requestCount(cluster)) - before;
    report(`requests to the broker ${when}`, [requests], { unit: `in ${durationMs / 1000} s`, aim: "none" });
    report(`resident memory ${when}`, [residentBytes(running.pid) / 1e6], { unit: "MB", aim: "under 100" });
  };
  await observe("before the first page", 1.5 * windowMs);
  {
    await using browser = await launchBrowser();
    await using timed = await TimedPage.open(browser);
    await timed.showOverview(running.address);
    // The cluster has this topic with one record from its start.
    await timed.page.goto(`${running.url}topics/usable`);
    await timed.page.getByText("tidemark t").first().waitFor();
  }
  // Requests that were in flight when the page closed are not counted.
  await sleep(1000);
  await observe("after the page is closed", settleMs);
}
