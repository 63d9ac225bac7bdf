import type { Cluster } from "@kubernetes/client-node";
import { KubeConfig } from "@kubernetes/client-node/dist/config.js";

/** The KubeConfig for a test's own API server, which has a self-signed certificate or none. */
export function testKubeConfig({
  token = "",
  ...cluster
}: Pick<Cluster, "server" | "proxyUrl"> & { token?: string }): KubeConfig {
  const config = new KubeConfig();
  config.loadFromClusterAndUser({ name: "test", skipTLSVerify: true, ...cluster }, { name: "test", token });
  return config;
}
