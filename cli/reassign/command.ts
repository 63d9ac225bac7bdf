import { Command } from "commander";
import {
  brokerIds,
  collect,
  adminCommand as command,
  partitionOption,
  integerIn,
} from "../terminal/command-options.ts";

const broker = integerIn(0, 2 ** 31 - 1);
const alsoBroker = (text: string, before: readonly number[]): number[] => [...before, broker(text)];

const moves = () => import("./reassign.ts");

/** What moves partitions between brokers. */
export const reassignCommand = (): Command =>
  new Command("reassign")
    .summary("move partitions between brokers")
    .addCommand(planCommand())
    .addCommand(startCommand())
    .addCommand(
      command("status", "show reassignments in progress, their causes and the bytes left to copy")
        .option("--topic <topic>", "show only this topic")
        .option("--watch", "wait until all reassignments are complete; shows a progress bar on a terminal")
        .action(async (options) => (await import("./status.ts")).showMoves(options)),
    )
    .addCommand(
      command("cancel", "cancel reassignments and restore the previous replicas")
        .argument("[file]", "the JSON file that was passed to reassign start")
        .option("--topic <topic>", "cancel the reassignments of this topic")
        .addOption(partitionOption())
        .option("--all", "cancel all reassignments in progress")
        .action(async (file: string | undefined, options) => (await moves()).cancelMoves(file, options)),
    )
    .addCommand(
      command("elect", "elect the preferred leader (the first replica) of each partition, or force an election")
        .option("--topic <topic>", "elect leaders only for this topic")
        .addOption(partitionOption())
        .option("--unclean", "elect the best running replica of offline partitions; acknowledged records may be lost")
        .action(async (options) => (await moves()).electLeaders(options)),
    );

const planCommand = (): Command =>
  command("plan", "plan reassignments that balance racks, replicas, leaders and load; changes nothing")
    .option("--topic <topic>", "move only this topic; repeatable", collect, [])
    .option(
      "--brokers <ids>",
      "place replicas only on these brokers, such as 0,1,2 (default: all live brokers)",
      brokerIds,
    )
    .option("--remove-broker <id>", "move all replicas off this broker; repeatable", alsoBroker, [])
    .option("--file <file>", "write the plan to this file, for reassign start or kafka-reassign-partitions")
    .action(async (options) => (await moves()).planMoves(options));

const startCommand = (): Command =>
  command("start", "start reassigning partitions")
    .argument("[file]", "JSON file from reassign plan or Kafka's kafka-reassign-partitions")
    .option("--topic <topic>", "reassign one partition of this topic, instead of a file")
    .addOption(partitionOption())
    .option(
      "--replicas <ids>",
      "new replicas of that partition, such as 1,2,3; the first is the preferred leader",
      brokerIds,
    )
    .option(
      "--throttle <bytes>",
      "limit the bytes per second that each broker sends for these moves; the throttle ends with them",
      integerIn(1, Number.MAX_SAFE_INTEGER),
    )
    .action(async (file: string | undefined, options) => (await moves()).startMoves(file, options));
