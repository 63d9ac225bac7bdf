import { Command } from "commander";
import { collect, adminCommand as command, partitionOption } from "../terminal/command-options.ts";

const load = () => import("./transactions.ts");

/** Transactions of producers, and what they leave behind when nobody ends them. */
export const transactionsCommand = (): Command =>
  new Command("transactions")
    .summary("show and end transactions")
    .addCommand(
      command("list", "every transactional id, with the state of its transaction")
        .option("--open", "only those whose transaction has not ended")
        .action(async (options) => (await load()).listTransactions(options)),
    )
    .addCommand(
      command("show", "the transaction of one id, with its partitions")
        .alias("describe")
        .argument("<id>", "the transactional.id of a producer")
        .action(async (id: string, options) => (await load()).showTransaction(id, options)),
    )
    .addCommand(
      command("hanging", "transactions that nobody will end: they hold up every read_committed consumer")
        .option("--topic <topic>", "of this topic only; may be given several times", collect, [])
        .action(async (options) => (await load()).listHanging(options)),
    )
    .addCommand(
      command("abort", "end an open transaction, and shut its producer out; or one that hangs")
        .argument("[id]", "the transactional.id of the producer")
        .option("--topic <topic>", "instead of an id: what hangs in this topic")
        .addOption(partitionOption())
        .action(async (id: string | undefined, options) => (await load()).abortTransactions(id, options)),
    );
