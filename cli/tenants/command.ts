import { Command } from "commander";
import {
  clusterOption,
  contextOption,
  kubeconfigOption,
  profileOption,
  withOutput,
} from "../terminal/command-options.ts";

export function tenantsCommand(): Command {
  return new Command("tenants").summary("show the usage and limits of a Cluster's tenants").addCommand(
    withOutput(new Command("list"))
      .summary("list each tenant's partitions, storage, traffic and throttling, with its limits")
      .addOption(clusterOption())
      .addOption(kubeconfigOption())
      .addOption(contextOption())
      .addOption(profileOption())
      .action(async (options, command: Command) => {
        // Commander would check a mandatory option before a profile can set it.
        if (options.cluster === undefined) command.error("specify a Cluster on Kubernetes with --cluster or --profile");
        await (await import("./list.ts")).listTenants(options);
      }),
  );
}
