import type { ClientOptions } from "./broker-access.ts";

/** The options with which another command reaches the same cluster. */
export function clusterArguments(options: ClientOptions): string[] {
  const given = {
    "--data": options.isDataNamed === true ? options.data : undefined,
    "--bootstrap": options.bootstrap,
    "--cluster": options.cluster,
    "--kubeconfig": options.kubeconfig,
    "--context": options.context,
    "--command-config": options.commandConfig,
  };
  return Object.entries(given).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}
