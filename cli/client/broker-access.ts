import { existsSync } from "node:fs";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { CLIENT_FILE } from "../local/cluster-file.ts";
import type { BrokerAccess } from "./access.ts";
import { answeringDial } from "./answering-dial.ts";
import { bootstrapIn, type ClientSecurity, clientSecurityIn, PLAIN } from "./client-security.ts";
import { directDial } from "./dial.ts";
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
}

/** @throws TidemarkError BAD_INPUT, PEER_UNREACHABLE, REFUSED. */
export async function brokerAccess(options: ClientOptions): Promise<BrokerAccess> {
  const access = await accessOf(options);
  try {
    const { bootstrap, cluster, data, isDataNamed = false } = options;
    const dial = answeringDial(access.dial, { security: access.security });
    if (isDataNamed && (bootstrap ?? cluster) !== undefined) {
      await (await import("./same-cluster.ts")).expectClusterOf(data, { ...access, dial });
    }
    return { ...access, dial };
  } catch (error) {
    access.close();
    throw error;
  }
}

async function accessOf(options: ClientOptions): Promise<BrokerAccess> {
  const { bootstrap, cluster } = options;
  if (cluster !== undefined) return clusterAccess(cluster, options);
  return bootstrap === undefined ? localAccess(options) : namedAccess(bootstrap, options);
}

async function clusterAccess(cluster: string, options: ClientOptions): Promise<BrokerAccess> {
  const { kubeconfig, context, commandConfig } = options;
  const security = commandConfig === undefined ? null : clientSecurityIn(commandConfig);
  const { kubernetesAccess } = await import("./kubernetes/kubernetes-access.ts");
  return kubernetesAccess(cluster, { file: kubeconfig ?? null, context: context ?? null, security });
}

function namedAccess(bootstrap: string, options: ClientOptions): BrokerAccess {
  refuseKubernetes(options);
  const brokers = bootstrapOf(bootstrap);
  return { brokers, name: brokers.join(","), dial: directDial, security: securityOf(options), close: () => {} };
}

async function localAccess(options: ClientOptions): Promise<BrokerAccess> {
  refuseKubernetes(options);
  const { data, isDataNamed = false } = options;
  const brokers = await brokersOn(data, { isNamed: isDataNamed });
  if (brokers === null) {
    const { commandConfig } = options;
    const named = commandConfig === undefined ? null : bootstrapIn(commandConfig);
    return namedAccess(named ?? BOOTSTRAP_DEFAULT, options);
  }
  // A cluster that speaks TLS, or on which clients log in, has this file in its data folder.
  const own = path.resolve(data, CLIENT_FILE);
  const security = securityOf(existsSync(own) ? { commandConfig: own, ...options } : options);
  return { brokers, name: brokers.join(","), dial: localDial(data), security, close: () => {} };
}

const securityOf = ({ commandConfig }: ClientOptions): ClientSecurity =>
  commandConfig === undefined ? PLAIN : clientSecurityIn(commandConfig);

function refuseKubernetes({ kubeconfig, context }: ClientOptions): void {
  const alone = kubeconfig === undefined ? "--context" : "--kubeconfig";
  if ((kubeconfig ?? context) !== undefined) throw new TidemarkError("BAD_INPUT", `${alone} is for --cluster`);
}
