import { type Command, InvalidArgumentError, Option } from "commander";
import { integerIn } from "../../terminal/command-options.ts";
import { durationOf } from "../../terminal/durations.ts";

function profileDurationOf(text: string): number {
  const durationMs = durationOf(text) ?? 0;
  if (durationMs < 1000 || durationMs > 60_000) throw new InvalidArgumentError("It must be a duration from 1s to 60s.");
  return durationMs;
}

export const bundleOptions = (): Option[] => [
  new Option("--bundle <file>", "write a .tar.gz archive for a bug report, without records or secrets"),
  new Option(
    "--cpu-profile <broker>",
    "add a CPU profile of the broker with this id; briefly stalls the broker",
  ).argParser(integerIn(0, 2 ** 31 - 1)),
  new Option("--cpu-profile-duration <duration>", "record the profile for 1s to 60s (default: 10s)").argParser(
    profileDurationOf,
  ),
];

/** @throws CommanderError for an option that would have no effect. */
export function rejectUnusedOptions(command: Command): void {
  const { bundle, cpuProfile, cpuProfileDuration } = command.opts();
  if (bundle === "" || bundle === "-") command.error("--bundle must be the name of a file");
  if (cpuProfile !== undefined && bundle === undefined) command.error("--cpu-profile requires --bundle");
  if (cpuProfileDuration !== undefined && cpuProfile === undefined) {
    command.error("--cpu-profile-duration requires --cpu-profile");
  }
}
