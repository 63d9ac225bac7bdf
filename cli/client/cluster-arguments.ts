import { existsSync } from "node:fs";
import path from "node:path";
import type { BrokerAccess } from "../../client/access.ts";
import type { ClientOptions } from "./broker-access.ts";
import { CLUSTER_FILE, readClusterFile } from "../local/cluster-file.ts";

/** The options with which another command reaches the same cluster. A profile stays a profile, with its settings. */
export function clusterArguments(options: ClientOptions): string[] {
  const { profile, commandConfig } = options;
  if (profile !== undefined) {
    // The file may have come from the command line, but not if it is what selects the profile's cluster.
    const isSelector = options.isDataNamed !== true && (options.bootstrap ?? options.cluster) === undefined;
    return [
      "--profile",
      profile,
      ...(commandConfig === undefined || isSelector ? [] : ["--command-config", commandConfig]),
    ];
  }
  const given = {
    "--data": options.isDataNamed === true ? options.data : undefined,
    "--bootstrap": options.bootstrap,
    "--cluster": options.cluster,
    "--kubeconfig": options.kubeconfig,
    "--context": options.context,
    "--command-config": commandConfig,
  };
  return Object.entries(given).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

/**
 * The options with which an administrator reaches the same cluster. The user's client file, kubeconfig and profile are
 * omitted, because they hold the user's credentials. A data directory and a Cluster supply those of `admin`.
 */
export function adminArguments(options: ClientOptions, { brokers, security }: BrokerAccess): string[] {
  const { bootstrap, cluster, context, data, isDataNamed = false } = options;
  if (cluster !== undefined) return ["--cluster", cluster, ...(context === undefined ? [] : ["--context", context])];
  const file = path.resolve(data, CLUSTER_FILE);
  const local = bootstrap === undefined && existsSync(file) ? readClusterFile(file) : null;
  if (isDataNamed || local?.brokers.some(({ kafka }) => brokers.includes(kafka))) return ["--data", path.resolve(data)];
  const isSecured = (security.sasl ?? security.tls) !== undefined;
  return ["--bootstrap", brokers.join(","), ...(isSecured ? ["--command-config", "ADMIN_PROPERTIES_FILE"] : [])];
}
