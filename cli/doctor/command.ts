import { Command } from "commander";
import {
  clusterOption,
  contextOption,
  dataOption,
  kubeconfigOption,
  profileOption,
  withOutput,
} from "../terminal/command-options.ts";

export function doctorCommand(): Command {
  return withOutput(new Command("doctor"))
    .summary("check whether a running cluster is ready for production")
    .description("Changes nothing. Exits with 3 if it finds a problem.")
    .addOption(dataOption())
    .addOption(clusterOption().conflicts("data"))
    .option("--command-config <file>", "Kafka client properties file (default: the administrator's credentials)")
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .addOption(profileOption())
    .action(async (options) => (await import("./doctor.ts")).doctor(options));
}
