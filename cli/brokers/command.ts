import { Command, InvalidArgumentError, Option } from "commander";
import { adminCommand, integerIn } from "../terminal/command-options.ts";
import { durationOf } from "../terminal/durations.ts";

function timeoutMsOf(text: string): number {
  const timeoutMs = durationOf(text) ?? 0;
  if (timeoutMs === 0) throw new InvalidArgumentError("It must be a positive duration, such as 30s or 5m.");
  return timeoutMs;
}

const brokerCommand = (name: string, summary: string): Command =>
  adminCommand(name, summary)
    .argument("<id>", "id of the broker", integerIn(0, 2 ** 31 - 1))
    .addOption(
      new Option("--timeout <duration>", "wait this long for the change to take effect")
        .argParser(timeoutMsOf)
        .default(30_000, "30s"),
    );

export function brokersCommand(): Command {
  const load = () => import("./demotion.ts");
  return new Command("brokers")
    .summary("demote and reinstate brokers")
    .addCommand(
      brokerCommand("demote", "move a broker's leaders away, and remove it from the ISRs that can spare it")
        .description(
          "Demotes a broker until it is reinstated. The broker keeps running and replicating. Waits for its leaders " +
            "to move, and exits with 1 if it still leads a partition.",
        )
        .option("--force", "elect new leaders as in a failover if the transfers fail; this can lose acks=1 records")
        .action(async (id: number, options) => (await load()).demote(id, options)),
    )
    .addCommand(
      brokerCommand("reinstate", "end a broker's requested or automatic demotion").action(async (id: number, options) =>
        (await load()).reinstate(id, options),
      ),
    );
}
