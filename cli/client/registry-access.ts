import { existsSync } from "node:fs";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { ClientSecurity } from "../../client/security.ts";
import { CLIENT_FILE, CLUSTER_FILE, readClusterFile } from "../local/cluster-file.ts";
import { waitForStart } from "../local/cluster-start.ts";
import { type ClientOptions, configIn, rejectKubernetesOptions } from "./broker-access.ts";
import { PLAIN } from "./client-security.ts";
import { directAccess, endpointOf, type RegistryAccess } from "./registry-endpoints.ts";
import { bootstrapOf, brokersOn, runningCluster } from "./running.ts";

/** Where `tidemark up --schemas` listens by default, as in a container with a published port. */
const URL_DEFAULT = "http://127.0.0.1:8082";

/**
 * The built-in schema registry of the cluster that the options select, with that cluster's credentials.
 * @param remedy  How to name a registry by its URL, for messages.
 * @throws TidemarkError BAD_INPUT, PEER_UNREACHABLE, REFUSED.
 */
export async function registryAccess(options: ClientOptions, remedy: string): Promise<RegistryAccess> {
  const { bootstrap, cluster, data, isDataNamed = false, commandConfig, kubeconfig, context } = options;
  if (cluster === undefined) await waitForStart(data);
  const config = commandConfig === undefined ? null : configIn(commandConfig);
  if (cluster !== undefined) {
    if (isDataNamed) throw new TidemarkError("BAD_INPUT", "--data conflicts with --cluster; remove one of them");
    const { kubernetesRegistry } = await import("./kubernetes/kubernetes-registry.ts");
    const place = { file: kubeconfig ?? null, context: context ?? null };
    return kubernetesRegistry(cluster, { ...place, security: config?.security ?? null });
  }
  rejectKubernetesOptions(options);
  const servers = bootstrap ?? (isDataNamed ? null : (config?.bootstrap ?? null));
  if (servers !== null && !isClusterOf(data, servers)) {
    const says = `Kafka brokers do not advertise the URL of a schema registry; ${remedy}`;
    throw new TidemarkError("BAD_INPUT", says);
  }
  const live = await brokersOn(data, { isNamed: isDataNamed });
  if (live === null) return directAccess({ name: URL_DEFAULT, endpoints: [endpointOf(URL_DEFAULT, config?.security)] });
  const { schemaRegistry, brokers } = runningCluster(data);
  if (schemaRegistry === undefined) {
    const start = shellCommand(["up", "--schemas", ...(isDataNamed ? ["--data", data] : [])]);
    const says = `the cluster on ${data} has no schema registry; start it with \`${start}\``;
    throw new TidemarkError("REFUSED", says);
  }
  const security = config?.security ?? ownSecurityOf(data);
  const urls = brokers.flatMap(({ kafka, api }) => (api !== undefined && live.includes(kafka) ? [api] : []));
  return directAccess({ name: schemaRegistry, endpoints: urls.map((url) => endpointOf(url, security)) });
}

/** The client properties of a local cluster's users name its brokers. */
function isClusterOf(data: string, servers: string): boolean {
  const own = readClusterFile(path.resolve(data, CLUSTER_FILE))?.bootstrap.split(",") ?? [];
  return bootstrapOf(servers).every((server) => own.includes(server));
}

function ownSecurityOf(data: string): ClientSecurity {
  const file = path.resolve(data, CLIENT_FILE);
  return existsSync(file) ? configIn(file).security : PLAIN;
}
