import { existsSync } from "node:fs";
import path from "node:path";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import {
  CLUSTER_FILE,
  type ClusterFile,
  IDENTITY_FILE,
  readClusterFile,
  TOKEN_FILE,
  tokenIn,
} from "../local/cluster-file.ts";
import type { ControllerAt } from "../local/controller-client.ts";
import { isDataDirectoryLocked } from "../local/directory-lock.ts";
import { brokerLiveness } from "../local/process-liveness.ts";
import { credentialsIn } from "../local/tls-files.ts";
import { RetryBudget } from "../../client/retry-budget.ts";

/** How long brokers that start, or are frozen, are waited for. */
const RETRY_BUDGET_MS = 10_000;

const noCluster = (data: string): TidemarkError =>
  new TidemarkError(
    "PEER_UNREACHABLE",
    `no cluster is running on ${data}; start it with \`${shellCommand(["up", "--data", data])}\``,
  );

/** What runs on a data folder, by its `cluster.json`. */
export function runningCluster(data: string): ClusterFile {
  const running = readClusterFile(path.resolve(data, CLUSTER_FILE));
  if (running !== null) return running;
  throw noCluster(data);
}

/** Where the controller of a data folder is, with what it demands to be shown. */
export function controllerOf(data: string): ControllerAt {
  const { url } = runningCluster(data).controller;
  const token = tokenIn(path.resolve(data, TOKEN_FILE)) ?? "";
  return { url, token, credentials: credentialsIn(path.resolve(data)) };
}

/** The brokers that `--bootstrap` names. @throws TidemarkError BAD_INPUT */
export function bootstrapOf(list: string, flag = "--bootstrap"): string[] {
  // A password may contain commas, so no part of such a list is quoted.
  if (/[@=]|(ssl\.\w+\.(password|key)|jaas\.config|user\.info)[\s:]/i.test(list)) {
    const says = "must list only host:port; remove credentials, and put each setting on its own line";
    throw new TidemarkError("BAD_INPUT", `${flag} ${says}`);
  }
  const brokers = list
    .split(",")
    // Kafka's clients accept the name of a listener in front, as in SASL_SSL://host:port, and ignore it.
    .map((one) => one.trim().replace(/^(?!https?:)[\w.-]+:\/\//i, ""))
    .filter((one) => one !== "");
  for (const broker of brokers) {
    if (!/^(\[[0-9a-fA-F:]+\]|[^:\s]+):[0-9]{1,5}$/.test(broker)) {
      throw new TidemarkError("BAD_INPUT", `${flag}: ${JSON.stringify(broker)} is not host:port`);
    }
  }
  if (brokers.length === 0) throw new TidemarkError("BAD_INPUT", `${flag} must list at least one broker as host:port`);
  return brokers;
}

/**
 * Whether a cluster was ever started on the folder. Commands beside such a folder mean that cluster, even when it is
 * stopped.
 */
const hasCluster = (data: string): boolean =>
  [IDENTITY_FILE, CLUSTER_FILE].some((file) => existsSync(path.resolve(data, file)));

/**
 * Kafka addresses of the brokers that run on a data folder; null if no folder was named and there is none.
 * @throws TidemarkError PEER_UNREACHABLE when none of that cluster's own brokers answers.
 */
export async function brokersOn(data: string, options: { isNamed: boolean }): Promise<string[] | null> {
  if (!options.isNamed && !hasCluster(data)) return null;
  const look = async (): Promise<string[]> => {
    const brokers = readClusterFile(path.resolve(data, CLUSTER_FILE))?.brokers ?? [];
    const states = await Promise.all(brokers.map((broker) => brokerLiveness(data, broker)));
    const ours = brokers.filter((_, index) => states[index] === "ours").map(({ kafka }) => kafka);
    if (ours.length > 0) return ours;
    // An `up` that holds the folder is about to start brokers, or to stop them.
    const mayBeStarting = states.includes("silent") || (await isDataDirectoryLocked(path.resolve(data)));
    throw mayBeStarting ? new Error("the brokers are starting") : noCluster(data);
  };
  return new RetryBudget(RETRY_BUDGET_MS).with(look, (error, isOver) => {
    if (!isTidemarkError(error) && !isOver) return;
    if (isTidemarkError(error)) throw error;
    const says = `no broker of the cluster on ${data} responds; see the logs in ${path.join(data, "logs")}`;
    throw new TidemarkError("PEER_UNREACHABLE", says);
  });
}
