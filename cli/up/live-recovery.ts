import path from "node:path";
import { type Clock, sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { CLUSTER_FILE, readClusterFile, TOKEN_FILE, tokenIn } from "../local/cluster-file.ts";
import { controllerStanding, requestRecovery } from "../local/controller-client.ts";
import { controllerLiveness } from "../local/process-liveness.ts";
import { credentialsIn } from "../local/tls-files.ts";

const POLL_MS = 50;

/**
 * `tidemark up --recover` while the cluster runs: its blocked controller recovers, and no process restarts.
 * @returns false if no blocked controller runs on the directory.
 * @throws TidemarkError PEER_UNREACHABLE
 */
export async function recoverRunning(
  folder: string,
  ports: { clock: Clock; say(line: string): void },
): Promise<boolean> {
  const running = readClusterFile(path.join(folder, CLUSTER_FILE));
  if (running === null || (await controllerLiveness(folder, running)) !== "ours") return false;
  const token = tokenIn(path.join(folder, TOKEN_FILE)) ?? "";
  const controller = { url: running.controller.url, token, credentials: credentialsIn(folder) };
  if (!(await requestRecovery(controller))) return false;
  for (let said: string | null = null; ;) {
    await sleep(ports.clock, POLL_MS);
    const standing = await controllerStanding(controller);
    if (standing?.condition === "active") return true;
    const hasFailed =
      standing === null ? (await controllerLiveness(folder, running)) === "gone" : standing.condition === "blocked";
    if (hasFailed) {
      const log = path.join(folder, "logs", "controller.log");
      throw new TidemarkError("PEER_UNREACHABLE", `the controller did not recover (log: ${log})`);
    }
    const reason = standing?.reason ?? null;
    if (reason !== null && reason !== said) ports.say(`the controller ${reason}`);
    said = reason ?? said;
  }
}
