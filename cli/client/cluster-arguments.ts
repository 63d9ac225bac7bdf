import type { ClientOptions } from "./broker-access.ts";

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
