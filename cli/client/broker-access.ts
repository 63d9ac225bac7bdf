import { existsSync } from "node:fs";
import path from "node:path";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { CLIENT_FILE } from "../local/cluster-file.ts";
import { waitForStart } from "../local/cluster-start.ts";
import { warn } from "../terminal/exit.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { probingDial } from "../../client/network/probing-dial.ts";
import { type ClientConfig, clientConfigIn, PLAIN } from "./client-security.ts";
import type { ClientSecurity } from "../../client/security.ts";
import { directDial } from "../../client/network/dial.ts";
import { localDial } from "./local-dial.ts";
import { bootstrapOf, brokersOn } from "./running.ts";

/** Where Kafka's own tools look, too. */
const BOOTSTRAP_DEFAULT = "127.0.0.1:9092";

/** Which cluster a command is for. */
export interface ClientOptions {
  readonly data: string;
  /** `data` was given, and is not the default. */
  readonly isDataNamed?: boolean;
  readonly bootstrap?: string;
  /** NAMESPACE/NAME, or NAME, of a Cluster on Kubernetes. */
  readonly cluster?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  /** Properties file for clients, as for Kafka's tools. */
  readonly commandConfig?: string;
  /** The profile that has supplied the other options. */
  readonly profile?: string;
  /** The profile is protected. */
  readonly isProtected?: boolean;
}

/** Reaches the cluster with these settings; null: with those that the cluster itself provides, if any. */
type Open = (security: ClientSecurity | null) => Promise<BrokerAccess>;

let reopen: (() => Promise<BrokerAccess>) | null = null;

/** Another access like the latest one, or null. It does not read the client file again, which may be a pipe. */
export const reopenedAccess = async (): Promise<BrokerAccess | null> => (await reopen?.()) ?? null;

/** @throws TidemarkError BAD_INPUT, PEER_UNREACHABLE, REFUSED. */
export async function brokerAccess(options: ClientOptions): Promise<BrokerAccess> {
  const { bootstrap, cluster, data, isDataNamed = false } = options;
  if (dependsOnData(options)) await waitForStart(data);
  const { config, open } = await targetOf(options);
  const opened = async (security: ClientSecurity | null, { isTrial = false } = {}): Promise<BrokerAccess> => {
    const found = await open(security);
    const access = { ...found, dial: probingDial(found.dial, { security: found.security }) };
    try {
      if (isTrial) await (await import("./same-cluster.ts")).clusterIdAt(access);
      if (isDataNamed && (bootstrap ?? cluster) !== undefined) {
        await (await import("./same-cluster.ts")).expectClusterOf(data, access);
      }
      reopen = () => opened(security);
      return access;
    } catch (error) {
      access.close();
      throw error;
    }
  };
  if (config === null || config.asUtf8 === null) return opened(config?.security ?? null);
  // Only a broker can tell in which encoding the file has its password.
  return opened(config.security, { isTrial: true }).catch((error: unknown) => {
    if (isTidemarkError(error) && error.code === "REFUSED") return opened(config.asUtf8);
    throw error;
  });
}

/** Whether the command reads files of the data directory, which a starting cluster may not have written yet. */
function dependsOnData({ bootstrap, cluster, data, isDataNamed = false, commandConfig }: ClientOptions): boolean {
  if (isDataNamed) return true;
  if (commandConfig === undefined) return (bootstrap ?? cluster) === undefined;
  return path.resolve(commandConfig).startsWith(path.resolve(data) + path.sep);
}

async function targetOf(options: ClientOptions): Promise<{ config: ClientConfig | null; open: Open }> {
  const { bootstrap, cluster, data, isDataNamed = false, commandConfig, kubeconfig, context } = options;
  const config = commandConfig === undefined ? null : configIn(commandConfig);
  if (cluster !== undefined) {
    const { kubernetesAccess } = await import("./kubernetes/kubernetes-access.ts");
    const place = { file: kubeconfig ?? null, context: context ?? null };
    return { config, open: (security) => kubernetesAccess(cluster, { ...place, security }) };
  }
  rejectKubernetesOptions(options);
  // Precedence: --bootstrap, --data, the file of --command-config, the default data directory.
  const servers = bootstrap ?? (isDataNamed ? null : (config?.bootstrap ?? null));
  const local = servers === null ? await brokersOn(data, { isNamed: isDataNamed }) : null;
  const brokers =
    local ?? bootstrapOf(servers ?? BOOTSTRAP_DEFAULT, bootstrap === undefined ? "bootstrap.servers" : undefined);
  const dial = local === null ? directDial : localDial(data);
  // A cluster that speaks TLS, or on which clients log in, has this file in its data folder.
  const own = path.resolve(data, CLIENT_FILE);
  return {
    config: config ?? (local !== null && existsSync(own) ? configIn(own) : null),
    open: async (security) => ({ brokers, name: brokers.join(","), dial, security: security ?? PLAIN, close() {} }),
  };
}

export function configIn(file: string, limits: { directory?: string | undefined } = {}): ClientConfig {
  const config = clientConfigIn(file, limits);
  const unused = [...new Set(config.unused)];
  if (unused.length > 0) warn(`warning: ${file}: no effect on this command: ${unused.join(", ")}`);
  return config;
}

export function rejectKubernetesOptions({ kubeconfig, context }: Partial<ClientOptions>): void {
  const alone = kubeconfig === undefined ? "--context" : "--kubeconfig";
  if ((kubeconfig ?? context) !== undefined) throw new TidemarkError("BAD_INPUT", `${alone} requires --cluster`);
}
