import { Command, Option } from "commander";
import { registryOptions } from "../client/registry-options.ts";
import { clusterOption, contextOption, kubeconfigOption, withOutput } from "../terminal/command-options.ts";

const load = () => import("./profiles.ts");

const command = (name: string, summary: string): Command => withOutput(new Command(name).summary(summary));

function setCommand(): Command {
  const set = command("set", "create a profile, or replace all of its options")
    .argument("<profile>", "name of the profile")
    .addOption(new Option("--data <directory>", "data directory of the cluster").conflicts(["bootstrap", "cluster"]))
    .option("--bootstrap-server, --bootstrap <host:port,…>", "bootstrap brokers")
    .addOption(clusterOption().conflicts("bootstrap"))
    .option("--command-config <file>", "Kafka client properties file, as for Kafka's tools")
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .option("--protected", "make destructive commands ask for confirmation, or require --yes");
  for (const option of registryOptions()) set.addOption(option);
  return set.action(async (name: string, options) => (await load()).setProfile(name, options));
}

export const profilesCommand = (): Command =>
  new Command("profiles")
    .summary("save the options that select a cluster under a name, for --profile")
    .addCommand(command("list", "list all profiles").action(async (options) => (await load()).listProfiles(options)))
    .addCommand(setCommand())
    .addCommand(
      command("delete", "delete a profile, but not the files to which it refers")
        .argument("<profile>", "name of the profile")
        .action(async (name: string, options) => (await load()).deleteProfile(name, options)),
    );
