import { type Command, InvalidArgumentError, Option } from "commander";
import { encodings } from "../../client/consumer/json-line.ts";
import { parseSelector, type SchemaSelector, SELECTOR_FORMS } from "../../client/schemas/schema-selection.ts";
import type { RecordPart } from "../../client/schemas/wire-format.ts";
import { registryOptions } from "../client/registry-options.ts";
import { clientCommand, codecNames, collect, partitionOption } from "../terminal/command-options.ts";
import { partitionerOption } from "../terminal/partitioner-option.ts";

function selectorOf(text: string): SchemaSelector {
  const selector = parseSelector(text);
  if (selector === null) throw new InvalidArgumentError(`It must be ${SELECTOR_FORMS}.`);
  return selector;
}

const partOptions = (part: RecordPart): Option[] => [
  new Option(`--${part}-encoding <how>`, `encoding of ${part}s in JSON (default: utf8)`).choices(encodings),
  new Option(`--${part}-schema <schema>`, `encode JSON ${part}s with a schema of TOPIC-${part}: ${SELECTOR_FORMS}`)
    .argParser(selectorOf)
    .conflicts(`${part}Encoding`),
  new Option(`--${part}-message <name>`, `encode ${part}s as this message, if the Protobuf schema has several`),
];

export function produceCommand(): Command {
  const command = clientCommand("produce", "write lines from files or standard input to a topic")
    .description("Writes each line as a record. By default, every in-sync replica must acknowledge it.")
    .argument("<topic>", "name of the topic")
    .argument("[files...]", "files to read (default: standard input)")
    .addOption(
      new Option(
        "--format <form>",
        "read each line as a value, or as a JSON object like those of consume --format json",
      )
        .choices(["lines", "json"])
        .default("lines"),
    )
    .option(
      "--key-separator <text>",
      "split each line into key and value at this text, such as : or \\t (default: no key)",
    )
    .option("--header <name=value>", "add a header to every record; repeatable", collect, [])
    .option("--avro-json", "read Avro keys and values in Avro's JSON encoding, as Avro's libraries print them")
    .addOption(partitionOption())
    .addOption(partitionerOption("the line's partition, or else java").conflicts("partition"))
    .addOption(new Option("--acks <acks>", "acknowledgements to wait for").choices(["all", "1", "0"]).default("all"))
    .addOption(new Option("--compression <codec>", "compression codec").choices(codecNames).default("none"))
    .action(async (topic: string, files: string[], options) => {
      await (await import("./produce.ts")).produce(topic, files, options);
    });
  for (const option of [...partOptions("key"), ...partOptions("value"), ...registryOptions()])
    command.addOption(option);
  return command;
}
