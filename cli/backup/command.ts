import { Command, Option } from "commander";
import { adminCommand as command } from "../terminal/command-options.ts";
import { allowPartialOption, clusterIdOption, nameOption, timeOption } from "./options.ts";

const storeOption = (): Option =>
  new Option(
    "--store <directory|url>",
    "use this object store directly, without a cluster; written as for `tidemark up --store`",
  ).conflicts(["data", "bootstrap", "cluster", "commandConfig", "kubeconfig", "context"]);

const selectingPoint = (name: string, summary: string): Command =>
  command(name, summary)
    .addOption(timeOption("--time").conflicts("point"))
    .addOption(nameOption("--point"))
    .addOption(clusterIdOption("--cluster-id"))
    .addOption(allowPartialOption());

const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

const removeCommand = (): Command =>
  command("remove", "remove pins and generations from the object store, except objects that are still needed")
    .option("--pin <name>", "remove this pin; repeatable", repeated)
    .option("--generation <generation>", "remove this generation of backup or tiered storage; repeatable", repeated)
    .option("--dry-run", "print what would be removed and the other generations, and remove nothing")
    .option("--force", "confirm that no other cluster uses the generations, and no restore uses the pins")
    .addOption(storeOption())
    .option("--cluster-id <id>", "select the cluster in --store")
    .option("--cluster-deleted", "confirm that the cluster in --store and its copies no longer exist")
    .action(async (options) => (await import("./remove.ts")).remove(options));

export function backupCommand(): Command {
  const changes = () => import("./changes.ts");
  return new Command("backup")
    .summary("list, verify and pin restore points, and restore a topic")
    .addCommand(
      command("list", "list backups with their clusters, ancestry, windows and pins")
        .addOption(storeOption())
        .action(async (options) => (await import("./list.ts")).list(options)),
    )
    .addCommand(
      selectingPoint("verify", "check that a restore point is complete and intact, without restoring it")
        .description("Reads every record that a restore would read. Exits with 1 if an object is missing or damaged.")
        .addOption(storeOption())
        .option("--quick", "check only that the remote segments exist with the right size; do not download them")
        .action(async (options) => (await import("./verify.ts")).verify(options)),
    )
    .addCommand(
      command("accept-store", "resume tiered storage and backup in an object store that has lost its objects")
        .description("Records that were only in the store stay unreadable until their objects return.")
        .action(async (options) => (await changes()).acceptStore(options)),
    )
    .addCommand(
      selectingPoint("pin", "name a restore point, and keep it beyond the window")
        .argument("<name>", "name of the pin")
        .action(async (name: string, options) => (await changes()).pin(name, options)),
    )
    .addCommand(
      command("unpin", "remove a pin; its restore point then expires with the window")
        .argument("<name>", "name of the pin")
        .addOption(clusterIdOption("--cluster-id"))
        .option("--force", "also remove the pin of a restore that was abandoned")
        .action(async (name: string, options) => (await changes()).unpin(name, options)),
    )
    .addCommand(removeCommand())
    .addCommand(
      selectingPoint("restore-topic", "restore one topic into the running cluster, also after its deletion")
        .argument("<topic>", "name of the topic in the restore point")
        .option("--as <name>", "name of the new topic, which must not exist (default: the same name)")
        .option("--dry-run", "print the restore point, and restore nothing")
        .action(async (topic: string, options) => (await changes()).restoreTopic(topic, options)),
    )
    .addCommand(
      command("resume-retention", "let retention delete restored records, which is paused after a restore")
        .argument("[topic]", "name of the topic (default: every topic)")
        .option("--dry-run", "print what retention would delete, and resume nothing")
        .option("--yes", "do not ask for confirmation on a terminal")
        .action(async (topic: string | undefined, options) =>
          (await import("./resume-retention.ts")).resumeRetention(topic, options),
        ),
    );
}
