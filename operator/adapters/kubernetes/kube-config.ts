import type { RequestOptions } from "node:https";
import { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import type { Credentials } from "./connection-pool.ts";

/** The library reads the CA certificate from its file at every call, synchronously. */
const POD_CREDENTIALS_TTL_MS = 10_000;
const podCredentials = new WeakMap<KubeConfig, { credentials: Credentials; expiresMs: number }>();

/**
 * Loads the pod's service account or, outside a pod, the kubeconfig of KUBECONFIG or ~/.kube/config.
 * @throws if its credentials cannot be read.
 */
export async function loadKubeConfig(env: NodeJS.ProcessEnv): Promise<KubeConfig> {
  const config = new KubeConfig();
  const isInPod = env["KUBERNETES_SERVICE_HOST"] !== undefined && (env["KUBECONFIG"] ?? "") === "";
  if (isInPod) config.loadFromCluster(env["SERVICE_ACCOUNT_ROOT"]);
  else config.loadFromDefault();
  await credentialsOf(config);
  return config;
}

/** The API server's URL without a trailing slash, and without a user and password, which errors could quote. */
export function serverOf(config: KubeConfig): string {
  const { origin, pathname } = new URL(config.getCurrentCluster()?.server ?? "");
  return origin + pathname.replace(/\/$/, "");
}

/** For one request. Only a pod's credentials are cached, because its token is rotated long before it expires. */
export async function credentialsOf(config: KubeConfig): Promise<Credentials> {
  const cached = podCredentials.get(config);
  if (cached !== undefined && performance.now() < cached.expiresMs) return cached.credentials;
  const options: RequestOptions & { headers: Record<string, string> } = { headers: {} };
  await config.applyToHTTPSOptions(options);
  const { agent, ca, cert, key, ...rest } = options;
  // A token file may end with a line feed.
  for (const [name, value] of Object.entries(rest.headers)) rest.headers[name] = value.trim();
  // A message to a thread would copy the whole memory block of a Buffer.
  const pem = (file: unknown): string | undefined => (file as Buffer | undefined)?.toString();
  // The library's agent opens a connection for each request, so it is used only to reach a proxy.
  const proxy = config.getCurrentCluster()?.proxyUrl ? { agent } : {};
  const credentials = { ...rest, ...proxy, server: serverOf(config), ca: pem(ca), cert: pem(cert), key: pem(key) };
  if (config.getCurrentUser()?.authProvider?.name === "tokenFile") {
    podCredentials.set(config, { credentials, expiresMs: performance.now() + POD_CREDENTIALS_TTL_MS });
  }
  return credentials;
}
