import { Command, Option } from "commander";
import { VERSION } from "#adapters/version.ts";
import { adminCommands } from "./admin-commands.ts";
import { encodings } from "./consume/record-format.ts";
import {
  clientCommand,
  codecNames,
  collect,
  dataOption,
  partitionOption,
  wholeNumber,
  withOutput,
} from "./terminal/command-options.ts";

function upCommand(): Command {
  return new Command("up")
    .summary("start a cluster on this machine, from the YAML that kubectl applies")
    .description(
      "Starts a controller and brokers as processes of this machine and keeps them running until ctrl-C.\n" +
        "Without -f: one cluster of 3 brokers. The same data folder starts again with everything in it.",
    )
    .option("-f, --file <file>", "YAML of a Cluster and its Topics; may be given several times", collect, [])
    .addOption(dataOption())
    .option("--brokers <n>", "number of brokers (default: as the file says, else 3)", wholeNumber(1, 100))
    .option(
      "--port <port>",
      "Kafka port of the first broker; the others take the next ones; 0: any free ports",
      wholeNumber(0, 65_535),
    )
    .option(
      "--http-port <port>",
      "serve the HTTP API, open to everybody unless clients log in: port of the first broker; 0: any free ones " +
        "(default: as the file says)",
      wholeNumber(0, 65_535),
    )
    .option(
      "--recover",
      "rebuild the controller's lost, damaged or outdated metadata from the brokers, also while the cluster runs; " +
        "every partition then waits for all its replicas",
    )
    .option(
      "--secure",
      "from now on clients use TLS and log in, and ACLs count, as with security: Secure in a Cluster; the data " +
        "folder then has client.properties for Kafka clients",
    )
    .addOption(
      new Option("--temporary", "for tests: data in a folder of its own, deleted at the end; any free ports").conflicts(
        "data",
      ),
    )
    .option("--until-stdin-ends", "stop when standard input ends: with the process that holds it, however that ends")
    .option("--no-restart", "leave brokers dead when they die, until SIGUSR2")
    .action(async (options) => (await import("./up/up.ts")).up(options));
}

function statusCommand(): Command {
  return withOutput(new Command("status"))
    .summary("show brokers, topics and what is missing")
    .addOption(dataOption())
    .action(async (options) => (await import("./status.ts")).status(options));
}

function verifyCommand(): Command {
  return withOutput(new Command("verify"))
    .summary("check the files of a stopped broker or controller")
    .description("Reads every record and every checksum, and changes nothing. Exits with 1 if it finds damage.")
    .argument("<directory>", "data directory of a broker, of a controller, or of `tidemark up`")
    .action(async (directory: string, options) => (await import("./verify/verify.ts")).verify(directory, options));
}

function produceCommand(): Command {
  return clientCommand("produce", "write lines of files or pipes to a topic")
    .description("Each line becomes a record, acknowledged by every in-sync replica.")
    .argument("<topic>", "name of the topic")
    .argument("[files...]", "files to read; without any: standard input")
    .addOption(
      new Option("--format <form>", "a line is a value, or a JSON object as consume --format json prints it")
        .choices(["lines", "json"])
        .default("lines"),
    )
    .option(
      "--key-separator <text>",
      "what stands between key and value in a line, as : or \\t (default: lines have no key)",
    )
    .option("--header <name=value>", "a header of every record; may be given several times", collect, [])
    .addOption(partitionOption())
    .addOption(encodingOption("--key-encoding <how>", "how keys stand in JSON"))
    .addOption(encodingOption("--value-encoding <how>", "how values stand in JSON"))
    .addOption(
      new Option("--acks <acks>", "who must have a record before it counts").choices(["all", "1", "0"]).default("all"),
    )
    .addOption(new Option("--compression <codec>", "how batches are compressed").choices(codecNames).default("none"))
    .action(async (topic: string, files: string[], options) => {
      await (await import("./produce/produce.ts")).produce(topic, files, options);
    });
}

function consumeCommand(): Command {
  const output = new Option("-o, --output <form>", "the same as --format json").choices(["json"]);
  return withOutput(clientCommand("consume", "print the records of a topic"), output)
    .description(
      "Prints records to standard output, in order within each partition: alone up to the ends as of the start, as a " +
        "member of a group until ctrl-C.",
    )
    .argument("<topic>", "name of the topic")
    .option("--group <group>", "join this consumer group, go on where it is, and commit what was printed")
    .option("--offset <where>", "beginning (the default), end, an offset, or -N from the end")
    .addOption(new Option("--from <where>", "another name of --offset").conflicts("offset"))
    .addOption(
      new Option("--from-time <time>", "2026-11-28T12:00:00Z, milliseconds since 1970, or as -15m, -1h, -2d").conflicts(
        ["offset", "from"],
      ),
    )
    .addOption(
      new Option("--from-beginning", "the same as --offset beginning").conflicts(["offset", "from", "fromTime"]),
    )
    .addOption(partitionOption())
    .option("--max <n>", "stop after so many records", wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .addOption(
      new Option("--count <n>", "another name of --max")
        .argParser(wholeNumber(1, Number.MAX_SAFE_INTEGER))
        .conflicts("max"),
    )
    .option("--follow", "go on with what is written from now on, until ctrl-C; members of a group do")
    .addOption(
      new Option("--until-end", "stop at the ends as of the start; without a group that is so").conflicts("follow"),
    )
    .option("--uncommitted", "records of open and aborted transactions, too")
    .option(
      "--format <text>",
      "value, key-value, json, or of %v value, %k key, %h headers, %t topic, %p partition, %o offset, %T timestamp, " +
        "\\n, \\t",
      "value",
    )
    .addOption(encodingOption("--key-encoding <how>", "how keys are shown"))
    .addOption(encodingOption("--value-encoding <how>", "how values are shown"))
    .action(async (topic: string, options) => (await import("./consume/consume.ts")).consume(topic, options));
}

const encodingOption = (flags: string, what: string): Option =>
  new Option(flags, `${what} (default: utf8)`).choices(encodings);

/** The whole command; each part loads what it needs when it is used. */
export function program(): Command {
  const root = new Command("tidemark")
    .description("A replicated log that speaks the Kafka protocol.")
    .version(VERSION, "--version", "print the version")
    .configureOutput({ outputError: (text, write) => write(`tidemark: ${oneLine(text)}\n`) });
  const commands = [upCommand(), statusCommand(), produceCommand(), consumeCommand(), ...adminCommands()];
  for (const command of [...commands, verifyCommand()]) root.addCommand(command);
  for (const command of [root, ...root.commands, ...root.commands.flatMap((one) => one.commands)]) {
    if (command !== root) command.copyInheritedSettings(root);
    command.exitOverride();
  }
  return root;
}

const oneLine = (text: string): string =>
  text
    .replace(/^error: /, "")
    .trim()
    .replaceAll(/\s*\n\s*/g, " ");
