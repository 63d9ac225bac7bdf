import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type ClientOptions, rejectKubernetesOptions } from "../client/broker-access.ts";
import type { ClusterApi, FoundCluster } from "../client/kubernetes/kubernetes-access.ts";

/** A Cluster on Kubernetes, or the cluster of `tidemark up`, which need not be running. */
export type Target =
  | {
      readonly kind: "kubernetes";
      readonly api: ClusterApi;
      /** Rejects with a TidemarkError if the API server is unreachable or denies the request. */
      readonly found: Promise<FoundCluster>;
    }
  | { readonly kind: "local"; readonly data: string };

/**
 * Runs `use` with the cluster that the options select.
 * @throws TidemarkError BAD_INPUT for invalid options, or a Cluster that does not exist.
 */
export async function withTarget<T>(options: ClientOptions, use: (target: Target) => Promise<T>): Promise<T> {
  const { cluster, kubeconfig: file = null, context = null, data } = options;
  if (cluster === undefined) {
    rejectKubernetesOptions(options);
    // The file may be for another cluster than that of the default data directory.
    if (options.commandConfig !== undefined && options.isDataNamed !== true) {
      throw new TidemarkError("BAD_INPUT", "--command-config requires --data or --cluster");
    }
    return use({ kind: "local", data });
  }
  const { findCluster, withClusterApi } = await import("../client/kubernetes/kubernetes-access.ts");
  return withClusterApi(cluster, { file, context }, async (api) => {
    const found = findCluster(api);
    await found.catch((error: unknown) => {
      if (!isTidemarkError(error) || error.code === "BAD_INPUT") throw error;
    });
    return use({ kind: "kubernetes", api, found });
  });
}
