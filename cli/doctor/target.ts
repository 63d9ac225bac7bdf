import { TidemarkError } from "#base/errors.ts";
import { type ClientOptions, rejectKubernetesOptions } from "../client/broker-access.ts";
import type { FoundCluster } from "../client/kubernetes/kubernetes-access.ts";

/** A Cluster on Kubernetes, or the cluster of `tidemark up`, which need not be running. */
export type Target =
  | ({ readonly kind: "kubernetes" } & FoundCluster)
  | { readonly kind: "local"; readonly data: string };

/**
 * Runs `use` with the cluster that the options select.
 * @throws TidemarkError if the Cluster resource cannot be read.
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
  const { withCluster } = await import("../client/kubernetes/kubernetes-access.ts");
  return withCluster(cluster, { file, context }, (found) => use({ kind: "kubernetes", ...found }));
}
