import { type AddHelpTextContext, Command, Option } from "commander";
import { VERSION } from "#adapters/version.ts";
import { adminCommands } from "./admin-commands.ts";
import { registryOptions } from "./client/registry-options.ts";
import { completionCommand } from "./completion/command.ts";
import { profilesCommand } from "./profiles/command.ts";
import { addYesOptions } from "./profiles/protection.ts";
import { consoleCommand } from "./console/command.ts";
import { doctorCommand } from "./doctor/command.ts";
import { encodings } from "../client/consumer/json-line.ts";
import {
  clientCommand,
  clusterOption,
  contextOption,
  dataOption,
  kubeconfigOption,
  profileOption,
  ONE_LINE_ERRORS,
  subcommandOf,
  withOutput,
} from "./terminal/command-options.ts";
import { withOwnSpellings } from "./kafka-spellings.ts";
import { perfCommand } from "./perf/command.ts";
import { portForwardCommand } from "./port-forward/command.ts";
import { selectionOptions } from "./consume/selection-options.ts";
import { recordsCommand } from "./records/command.ts";
import { produceCommand } from "./produce/command.ts";
import { storeCommand } from "./store/command.ts";
import { upCommand } from "./up/command.ts";

function healthCommand(): Command {
  return new Command("health")
    .summary("exit with 0 if the cluster of `tidemark up` is ready and every broker is serving")
    .addOption(dataOption())
    .action(async (options) => (await import("./local/health.ts")).health(options));
}

function statusCommand(): Command {
  return withOutput(new Command("status"))
    .summary("show the health of brokers, topics and partitions")
    .addOption(dataOption())
    .addOption(clusterOption().conflicts("data"))
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .addOption(profileOption())
    .action(async (options) => (await import("./status.ts")).status(options));
}

function verifyCommand(): Command {
  return withOutput(new Command("verify"))
    .summary("check the files of a stopped broker or controller")
    .description("Reads every record and every checksum, and changes nothing. Exits with 1 if it finds damage.")
    .argument("<directory>", "data directory of a broker, of a controller, or of `tidemark up`")
    .action(async (directory: string, options) => (await import("./verify/verify.ts")).verify(directory, options));
}

function consumeCommand(): Command {
  const output = new Option("-o, --output <form>", "alias for --format json").choices(["json"]);
  const command = withOutput(clientCommand("consume", "print the records of a topic"), output)
    .description(
      "Prints records to standard output, in order within each partition. Exits at the end offsets seen at " +
        "startup; with --follow, or with --group and no end, runs until ctrl-C.",
    )
    .argument("<topic>", "name of the topic")
    .option(
      "--group <group>",
      "join this consumer group, resume from its committed offsets, and commit the printed records",
    );
  for (const option of selectionOptions()) command.addOption(option);
  command
    .addOption(
      new Option("--follow", "keep printing new records until ctrl-C (the default with --group)").conflicts([
        "untilOffset",
        "untilTime",
      ]),
    )
    .addOption(
      new Option("--until-end", "exit at the end offsets seen at startup (the default without --group)").conflicts(
        "follow",
      ),
    )
    .option("--uncommitted", "include records of open and aborted transactions (read_uncommitted)")
    .option(
      "--format <text>",
      "print as value, key-value, json, or a template of %v value, %k key, %h headers, %t topic, %p partition, " +
        "%o offset, %T timestamp, \\n, \\t",
      "value",
    )
    .addOption(encodingOption("--key-encoding <how>", "print keys in this encoding, without decoding by schema"))
    .addOption(encodingOption("--value-encoding <how>", "print values in this encoding, without decoding by schema"))
    .action(async (topic: string, options) => (await import("./consume/consume.ts")).consume(topic, options));
  for (const option of registryOptions()) command.addOption(option);
  return command;
}

const encodingOption = (flags: string, what: string): Option =>
  new Option(flags, `${what} (default: utf8)`).choices(encodings);

/** The whole command; each part loads what it needs when it is used. */
export function program(): Command {
  const root = new Command("tidemark")
    .description("A replicated log that speaks the Kafka protocol.")
    .version(VERSION, "--version", "print the version")
    // `parse` prints the help, so that no other invocation loads it.
    .configureHelp({ formatHelp: () => "" })
    .configureOutput(ONE_LINE_ERRORS);
  const commands = [
    upCommand(),
    statusCommand(),
    doctorCommand(),
    produceCommand(),
    consumeCommand(),
    recordsCommand(),
    ...adminCommands(),
    storeCommand(),
    perfCommand(),
    portForwardCommand(),
  ];
  for (const command of [...commands, consoleCommand(), verifyCommand(), healthCommand()]) root.addCommand(command);
  root.addCommand(profilesCommand()).addCommand(completionCommand(root));
  addYesOptions(root);
  for (const command of [root, ...root.commands, ...root.commands.flatMap((one) => one.commands)]) {
    if (command !== root) command.copyInheritedSettings(root);
    command.exitOverride();
  }
  return root;
}

/**
 * Runs the command that `args` select, or prints its help.
 * @throws CommanderError after printing the help, the version or a usage error; otherwise what the command throws.
 */
export async function parse(root: Command, args: readonly string[]): Promise<void> {
  const helpRequests: (AddHelpTextContext & { write(text: string): void })[] = [];
  root.on("beforeAllHelp", (request) => helpRequests.push(request));
  const isGroup = (subcommandOf(root, args[0] ?? "")?.commands.length ?? 0) > 0;
  const [first = "", ...following] = args.slice(isGroup ? 1 : 0);
  const hasLeadingOption = first.startsWith("--") && following.length > 0;
  const words = hasLeadingOption
    ? (await import("./conventions/leading-options.ts")).withCommandFirst(root, args)
    : args;
  try {
    await root.parseAsync(withOwnSpellings(root, words), { from: "user" });
  } finally {
    for (const { command, error, write } of helpRequests) {
      const { helpText } = await import("./conventions/help.ts");
      write(helpText(command, (error ? process.stderr : process.stdout).columns));
    }
  }
}
