import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { CLUSTER_FILE, readClusterFile, TOKEN_FILE, tokenIn } from "./cluster-file.ts";
import { controllerStanding, incarnationAt } from "./controller-client.ts";
import { credentialsIn } from "./tls-files.ts";

const RESPONSE_TIMEOUT_MS = 3000;

/** Null if the cluster is healthy. The cost does not depend on the number of topics. */
export async function healthProblem(data: string): Promise<string | null> {
  const running = readClusterFile(path.resolve(data, CLUSTER_FILE));
  if (running === null) return `no cluster is running on ${data}`;
  if (running.isStarting === true) return "the cluster is starting";
  const token = tokenIn(path.resolve(data, TOKEN_FILE)) ?? "";
  const [standing, ...incarnations] = await Promise.all([
    controllerStanding({ url: running.controller.url, token, credentials: credentialsIn(path.resolve(data)) }),
    ...running.brokers.map(({ http }) => incarnationAt(http, RESPONSE_TIMEOUT_MS)),
  ]);
  if (standing === null) return "the controller does not respond";
  if (standing.condition !== "active") return `the controller is not active: ${standing.reason ?? standing.condition}`;
  const serving = standing.brokers.filter(({ isFenced, isShuttingDown }) => !isFenced && !isShuttingDown);
  const down = running.brokers.find((_, index) => !serving.some((one) => one.incarnation === incarnations[index]));
  return down === undefined ? null : `broker ${down.id} is not serving`;
}

/** `tidemark health`. @throws TidemarkError PEER_UNREACHABLE if the cluster is not healthy. */
export async function health({ data }: { data: string }): Promise<void> {
  const problem = await healthProblem(data);
  if (problem !== null) throw new TidemarkError("PEER_UNREACHABLE", `unhealthy: ${problem}`);
  process.stdout.write("healthy\n");
}
