import { Command, InvalidArgumentError, Option, type OutputConfiguration } from "commander";
import { printable } from "#base/printable.ts";
import { withoutSecrets } from "#base/redaction.ts";
import { outputs } from "./table.ts";
import { dataDefault } from "./data-default.ts";

/** Codecs that `produce` can write, by Kafka's names. */
export const codecNames = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export type CodecName = (typeof codecNames)[number];

const oneLine = (text: string): string =>
  text
    .replace(/^error: /, "")
    .trim()
    .replaceAll(/\s*\n\s*/g, " ");

/** Commander quotes rejected values, and unknown options with their values. */
const withoutQuotedSecrets = (line: string): string =>
  line.replace(
    /(?<=(?:argument|value) ').*(?=' is invalid)|(?<=^unknown \w+ ').*(?=')|(?<=^too many .*?: ).*/,
    withoutSecrets,
  );

export const ONE_LINE_ERRORS: OutputConfiguration = {
  outputError: (text, write) => write(`tidemark: ${printable(withoutQuotedSecrets(oneLine(text)))}\n`),
};

export const subcommandOf = (command: Command, word: string): Command | undefined =>
  command.commands.find((one) => one.name() === word || one.aliases().includes(word));

export const optionOf = (command: Command, flag: string): Option | undefined =>
  command.options.find(({ long, short }) => flag === long || flag === short);

export const flagsIn = (text: string): string[] => text.match(/(?<![\w-])--[a-z][a-z-]*[a-z]/g) ?? [];

/** For options that may be given several times. */
export const collect = (value: string, before: readonly string[]): string[] => [...before, value];

/** For options whose second value would silently replace the first. */
export function once(value: string, before: string | undefined): string {
  if (before !== undefined)
    throw new InvalidArgumentError("It must be given only once; run the command once for each value.");
  return value;
}

export function integerIn(least: number, most: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    const isGood = /^[0-9]+$/.test(text) && value >= least && value <= most;
    if (!isGood) throw new InvalidArgumentError(`It must be an integer from ${least} to ${most}.`);
    return value;
  };
}

/** Reads `1,2,3`: ids of brokers, each once. */
export function brokerIds(text: string): number[] {
  const ids = text.split(",").map((id) => (/^[0-9]{1,10}$/.test(id) ? Number(id) : Number.NaN));
  if (ids.some((id) => !(id < 2 ** 31))) throw new InvalidArgumentError("It must be broker ids, such as 0,1,2.");
  if (new Set(ids).size < ids.length) throw new InvalidArgumentError("It must not list a broker twice.");
  return ids;
}

/** `--data "$UNSET"` names nothing, and must not mean the folder that we are in. */
function folderName(text: string): string {
  if (text.trim() === "") throw new InvalidArgumentError("It must be a directory path.");
  return text;
}

export const dataOption = (): Option =>
  new Option("--data <directory>", "data directory of the cluster")
    .argParser(folderName)
    .default(dataDefault.directory);

const bootstrapOption = (): Option =>
  new Option(
    "--bootstrap-server, --bootstrap <host:port,…>",
    `bootstrap brokers (default: the brokers of --data, or 127.0.0.1:9092 if ${dataDefault.directory} does not exist)`,
  );

export const clusterOption = (): Option =>
  new Option("--cluster <name>", "connect to this Cluster on Kubernetes: NAMESPACE/NAME or NAME");

export const kubeconfigOption = (): Option =>
  new Option("--kubeconfig <file>", "kubeconfig for --cluster (default: the one that kubectl uses)");

export const contextOption = (): Option =>
  new Option("--context <name>", "kubeconfig context for --cluster (default: the current context)");

export const profileOption = (): Option =>
  new Option("--profile <name>", "use the options of this profile (default: $TIDEMARK_PROFILE)");

/** A command that asks brokers as any Kafka client does. */
export const clientCommand = (name: string, summary: string): Command => {
  const command = new Command(name);
  return command
    .summary(summary)
    .addOption(dataOption())
    .on("option:data", () => command.setOptionValue("isDataNamed", true))
    .addOption(bootstrapOption())
    .addOption(clusterOption().conflicts("bootstrap"))
    .option(
      "--command-config <file>",
      "Kafka client properties file, as for Kafka's tools (default: client.properties in --data)",
    )
    .addOption(kubeconfigOption())
    .addOption(contextOption())
    .addOption(profileOption());
};

/** The same, with an answer for people or programs. */
export const adminCommand = (name: string, summary: string): Command => withOutput(clientCommand(name, summary));

export const partitionOption = (): Option =>
  new Option("--partition <n>", "select only this partition").argParser(integerIn(0, 2 ** 31 - 1));

const outputOption = (): Option => new Option("-o, --output <form>", "output format").choices(outputs).default("table");

/** Adds `--output`, and `--json` as its short form. */
export const withOutput = (command: Command, output: Option = outputOption()): Command =>
  command
    .addOption(output)
    .option("--json", "alias for --output json")
    .on("option:json", () => command.setOptionValue("output", "json"));
