import { Command, CommanderError, Option } from "commander";
import { backupAndRestoreOptions } from "../backup/options.ts";
import { registryOptions, registrySettings } from "../client/registry-options.ts";
import { collect, dataOption, integerIn, ONE_LINE_ERRORS } from "../terminal/command-options.ts";
import { exitWith, FAILED, USAGE } from "../terminal/exit.ts";
import { networkOptions } from "./network-options.ts";
import { readVariables } from "./variables.ts";

/** What the image's entry point adds to the command line. */
export interface ContainerSettings {
  /** The default of `--data`. */
  readonly data?: string | undefined;
  /** Broker configs that override the Cluster's `spec.config`. */
  readonly config?: Readonly<Record<string, string>> | undefined;
}

/** Outside the image, scripts may already use the variables of these options for other purposes. */
const CONTAINER_VARIABLES = ["file", "brokers", "secure", "console", "http-port", "schemas", "store", "backup"];

/** Runs `tidemark up ARGS` as the main process of a container, and exits when the cluster has stopped. */
export async function runUp(args: readonly string[], container: ContainerSettings): Promise<void> {
  try {
    await upCommand(container).configureOutput(ONE_LINE_ERRORS).exitOverride().parseAsync(args, { from: "user" });
  } catch (error) {
    if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : USAGE;
    else exitWith(FAILED, error);
  }
}

export function upCommand(container: ContainerSettings | null = null): Command {
  const command = baseCommand(container);
  const network = networkOptions();
  for (const option of [...network, ...backupAndRestoreOptions(), ...registryOptions()]) command.addOption(option);
  const variables = [...network.map((option) => option.name()), ...(container === null ? [] : CONTAINER_VARIABLES)];
  readVariables(command, variables, process.env);
  return command.action(async (options) => {
    const settings = { registry: registrySettings(options), isContainer: container !== null };
    await (await import("./up.ts")).up({ ...options, ...settings, config: container?.config ?? {} });
  });
}

function baseCommand(container: ContainerSettings | null): Command {
  const brokers = container === null ? "3 brokers" : "1 broker";
  return new Command("up")
    .summary("start a cluster on this machine, from the same YAML as on Kubernetes")
    .description(
      "Starts a controller and brokers as local processes, and keeps them running until ctrl-C.\n" +
        `Without -f, the cluster has ${brokers}. An existing data directory is reopened with all its data.`,
    )
    .option(
      "-f, --file <file>",
      "apply this YAML file with a Cluster and its Topics, Users and Schemas; repeatable",
      collect,
      [],
    )
    .addOption(container?.data === undefined ? dataOption() : dataOption().default(container.data))
    .option(
      "--brokers <n>",
      `number of brokers (default: spec.replicas of the file, the previous number, or ${container === null ? 3 : 1})`,
      integerIn(1, 100),
    )
    .option("--scale-down", "allow fewer brokers than before: drain the surplus brokers and delete their directories")
    .option(
      "--port <port>",
      "Kafka port of the first broker; further brokers use the following ports; 0 picks free ports",
      integerIn(0, 65_535),
    )
    .option(
      "--http-port <port>",
      "serve the HTTP API, starting at this port; 0 picks free ports; unauthenticated unless the cluster " +
        "requires authentication (default: from the file)",
      integerIn(0, 65_535),
    )
    .option(
      "--schemas",
      "serve a schema registry on the HTTP API's port; without --http-port or spec.http, on port 8082, without records",
    )
    .option(
      "--recover",
      "rebuild the controller's lost, damaged or outdated metadata from the brokers, also while the cluster runs; " +
        "every partition then waits for all its replicas",
    )
    .option(
      "--secure",
      "turn on TLS, authentication and ACLs, like security: Secure in a Cluster, for this and later starts; " +
        "writes client.properties for Kafka clients to the data directory",
    )
    .option(
      "--store <directory|url>",
      "use this object store for tiered storage and backup, for this and later starts: a directory, " +
        "s3://BUCKET/PREFIX?endpoint=URL, az://ACCOUNT/CONTAINER/PREFIX or gs://BUCKET/PREFIX, with credentials from " +
        "AWS_ACCESS_KEY_ID, an AWS profile, AZURE_STORAGE_KEY, GOOGLE_APPLICATION_CREDENTIALS or pod identity",
    )
    .option("--no-store", "stop using the object store; rejected while a topic has data in it")
    .addOption(
      new Option(
        "--temporary",
        "use free ports and a temporary data directory that is deleted on exit (for tests)",
      ).conflicts("data"),
    )
    .option(
      "--until-stdin-ends",
      "stop when standard input is closed, for example because the parent process exits or is killed",
    )
    .option("--no-restart", "do not restart brokers that exit, until this process receives SIGUSR2")
    .option("--print-logs", "copy the logs of all processes to standard output (always on in the image)")
    .option("--console", "start the web console (the default if standard error is a terminal, without --temporary)")
    .option("--no-console", "do not start the web console");
}
