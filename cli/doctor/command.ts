import { Command } from "commander";
import { bundleOptions, rejectUnusedOptions } from "./bundle/options.ts";
import {
  clusterOption,
  contextOption,
  dataOption,
  kubeconfigOption,
  profileOption,
  withOutput,
} from "../terminal/command-options.ts";

export function doctorCommand(): Command {
  const command = new Command("doctor");
  withOutput(command)
    .summary("check whether a running cluster is ready for production")
    .description("Changes nothing. Exits with 3 if a check fails, or else with 4 if a check could not run.")
    .addOption(dataOption())
    .on("option:data", () => command.setOptionValue("isDataNamed", true))
    .addOption(clusterOption().conflicts("data"))
    .option("--command-config <file>", "Kafka client properties file (default: the administrator's credentials)")
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .addOption(profileOption())
    .action(async (options) => {
      rejectUnusedOptions(command);
      if (options.bundle === undefined) return (await import("./doctor.ts")).doctor(options);
      return (await import("./bundle/bundle.ts")).bundle(options.bundle, options);
    });
  for (const option of bundleOptions()) command.addOption(option);
  return command;
}
