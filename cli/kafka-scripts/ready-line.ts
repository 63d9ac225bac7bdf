/* Runs beside the development image's cluster, and prints the log lines of Kafka for which Testcontainers waits. */
import { setTimeout as sleep } from "node:timers/promises";
import { dataDirectory } from "../container/data-directory.ts";
import { healthProblem } from "../local/health.ts";

const POLL_INTERVAL_MS = 50;
const READY_LINE = "healthy; in Kafka's words: Transitioning from RECOVERY to RUNNING, Kafka Server started";

const clusterPid = Number(process.argv[2]);
const data = dataDirectory();
// The parent changes if the cluster fails to start. The cluster reports its own errors.
while (process.ppid === clusterPid) {
  if ((await healthProblem(data).catch(() => "unreadable")) === null) {
    process.stdout.write(`${READY_LINE}\n`);
    break;
  }
  await sleep(POLL_INTERVAL_MS);
}
