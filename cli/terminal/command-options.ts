import { Command, InvalidArgumentError, Option } from "commander";
import { outputs } from "./table.ts";

/** Codecs that `produce` can write, by Kafka's names. */
export const codecNames = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export type CodecName = (typeof codecNames)[number];

const DATA_DEFAULT = "tidemark-data";

/** For options that may be given several times. */
export const collect = (value: string, before: readonly string[]): string[] => [...before, value];

/** For options whose second value would silently replace the first. */
export function once(value: string, before: string | undefined): string {
  if (before !== undefined) throw new InvalidArgumentError("it may be given only once; run the command for each.");
  return value;
}

export function wholeNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    const isGood = /^[0-9]+$/.test(text) && value >= least && value <= most;
    if (!isGood) throw new InvalidArgumentError(`it must be a whole number from ${least} to ${most}.`);
    return value;
  };
}

/** Reads `1,2,3`: ids of brokers, each once. */
export function brokerIds(text: string): number[] {
  const ids = text.split(",").map((id) => (/^[0-9]{1,10}$/.test(id) ? Number(id) : Number.NaN));
  if (ids.some((id) => !(id < 2 ** 31))) throw new InvalidArgumentError("it must be brokers' ids, as 0,1,2.");
  if (new Set(ids).size < ids.length) throw new InvalidArgumentError("it names a broker twice.");
  return ids;
}

/** `--data "$UNSET"` names nothing, and must not mean the folder that we are in. */
function folderName(text: string): string {
  if (text.trim() === "") throw new InvalidArgumentError("it must name a folder.");
  return text;
}

export const dataOption = (): Option =>
  new Option("--data <folder>", "data folder of the cluster").argParser(folderName).default(DATA_DEFAULT);

export const bootstrapOption = (): Option =>
  new Option(
    "--bootstrap-server, --bootstrap <host:port,…>",
    `brokers to ask first (default: those of --data; without a ${DATA_DEFAULT}, 127.0.0.1:9092)`,
  );

/** A command that asks brokers as any Kafka client does. */
export const clientCommand = (name: string, summary: string): Command => {
  const command = new Command(name);
  return command
    .summary(summary)
    .addOption(dataOption())
    .on("option:data", () => command.setOptionValue("isDataNamed", true))
    .addOption(bootstrapOption())
    .addOption(
      new Option("--cluster <name>", "NAMESPACE/NAME, or NAME, of a Cluster on Kubernetes").conflicts("bootstrap"),
    )
    .option(
      "--command-config <file>",
      "properties of a Kafka client, as for Kafka's tools (default: client.properties of --data)",
    )
    .option("--kubeconfig <file>", "where --cluster is found (default: as kubectl finds it)")
    .option("--context <name>", "of the kubeconfig (default: the current one)");
};

/** The same, with an answer for people or programs. */
export const adminCommand = (name: string, summary: string): Command => withOutput(clientCommand(name, summary));

export const partitionOption = (): Option =>
  new Option("--partition <n>", "this partition only").argParser(wholeNumber(0, 2 ** 31 - 1));

const outputOption = (): Option =>
  new Option("-o, --output <form>", "a table for people, or json for programs").choices(outputs).default("table");

/** Adds `--output`, and `--json` as its short form. */
export const withOutput = (command: Command, output: Option = outputOption()): Command =>
  command
    .addOption(output)
    .option("--json", "the same as --output json")
    .on("option:json", () => command.setOptionValue("output", "json"));
