import { Option } from "commander";
import { integerIn, once, partitionOption } from "../terminal/command-options.ts";

export interface EndOptions {
  readonly untilOffset?: string;
  readonly untilTime?: string;
}

/** The options with which `consume` and `records copy` select records. */
export interface SelectionOptions extends EndOptions {
  readonly offset?: string;
  /** An alias of `offset`. */
  readonly from?: string;
  readonly fromTime?: string;
  readonly partition?: number;
  readonly search?: string;
  readonly filter?: string;
  readonly max?: number;
  /** An alias of `max`. */
  readonly count?: number;
}

const TIME_FORMS = "2026-11-28T12:00:00Z, epoch milliseconds, -15m, -1h or -2d";

export const endOptions = (): Option[] => [
  new Option("--until-offset <offset>", "stop before this offset").argParser(once),
  new Option("--until-time <time>", `stop before the first record at or after a time: ${TIME_FORMS}`)
    .argParser(once)
    .conflicts("untilOffset"),
];

export function selectionOptions(): Option[] {
  const count = integerIn(1, Number.MAX_SAFE_INTEGER);
  return [
    new Option("--offset <where>", "start at beginning (the default), end, an offset, or -N from the end"),
    new Option("--from <where>", "alias for --offset").conflicts("offset"),
    new Option("--from-time <time>", `start at a time: ${TIME_FORMS}`).conflicts(["offset", "from"]),
    new Option("--from-beginning", "alias for --offset beginning").conflicts(["offset", "from", "fromTime"]),
    ...endOptions(),
    partitionOption(),
    new Option(
      "--search <text>",
      "select records with this text in the key, the value or a header, ignoring case",
    ).argParser(once),
    new Option(
      "--filter <expression>",
      "select records with a CEL expression over key, value, headers, headerValues, partition, offset and timestamp",
    ).argParser(once),
    new Option("--max <n>", "exit after this number of records").argParser(count),
    new Option("--count <n>", "alias for --max").argParser(count).conflicts("max"),
  ];
}
