import { Command } from "commander";
import { adminCommand, clientCommand, collect, partitionOption } from "../terminal/command-options.ts";

const load = () => import("./set-aside.ts");

const withSelection = (command: Command): Command =>
  command
    .argument("<topic>", "the name of the topic")
    .addOption(partitionOption())
    .option("--id <id>", "select only this copy, as `list` shows it; repeatable", collect, []);

export const setAsideCommand = (): Command =>
  new Command("set-aside")
    .summary("recover records that a lossy election discarded")
    .addCommand(
      adminCommand("list", "list the possibly committed records that running brokers have set aside")
        .argument("[topic]", "list only this topic")
        .action(async (topic: string | undefined, options) => (await load()).listCopies(topic ?? null, options)),
    )
    .addCommand(
      withSelection(clientCommand("export", "print set-aside records for `tidemark produce --format json`"))
        .option("--include-undecided", "include transactions that may have committed or aborted")
        .option("--include-present", "include records that the partition has not lost")
        .action(async (topic: string, options) => (await load()).exportCopies(topic, options)),
    )
    .addCommand(
      withSelection(adminCommand("release", "delete set-aside records permanently"))
        .option("--all", "release every copy of the topic or partition")
        .action(async (topic: string, options) => (await load()).releaseCopies(topic, options)),
    );
