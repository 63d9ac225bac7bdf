import { Command } from "commander";
import { aclsCommand, quotasCommand, usersCommand } from "./access/command.ts";
import { backupCommand } from "./backup/command.ts";
import { brokersCommand } from "./brokers/command.ts";
import { mirrorCommand } from "./mirror/command.ts";
import { reassignCommand } from "./reassign/command.ts";
import { brokerIds, collect, adminCommand as command, partitionOption, integerIn } from "./terminal/command-options.ts";
import { schemasCommand } from "./schemas/command.ts";
import { setAsideCommand } from "./set-aside/command.ts";
import { tenantsCommand } from "./tenants/command.ts";
import { transactionsCommand } from "./transactions/command.ts";

const PARTITIONS_MAX = 100_000;
const REPLICAS_MAX = 32_767;

function groupsCommand(): Command {
  const load = () => import("./groups/groups.ts");
  return new Command("groups")
    .alias("consumer-groups")
    .summary("manage consumer groups and share groups")
    .addCommand(
      command("list", "list all groups with their state").action(async (options) => (await load()).listGroups(options)),
    )
    .addCommand(
      command("show", "show a group's members, committed offsets and lag")
        .alias("describe")
        .argument("<group>", "name of the group")
        .action(async (group: string, options) => (await load()).showGroup(group, options)),
    )
    .addCommand(
      command("reset", "reset the committed offsets of a group that has no members")
        .argument("<group>", "name of the group; it need not exist yet")
        .requiredOption("--topic <topic>", "reset the offsets of this topic")
        .addOption(partitionOption())
        .requiredOption(
          "--to <where>",
          "reset to beginning, end, an offset, +N, -N, or a time such as 2026-11-28T12:00:00Z (UTC) or -1h",
        )
        .option("--dry-run", "show the new offsets without committing them")
        .action(async (group: string, options) => (await load()).resetGroup(group, options)),
    )
    .addCommand(
      command("delete", "delete a group that has no members, with its committed offsets")
        .argument("<group>", "name of the group")
        .action(async (group: string, options) => (await load()).deleteGroup(group, options)),
    );
}

function topicsCommand(): Command {
  const load = () => import("./topics.ts");
  const topic = "<topic>";
  const about = "name of the topic";
  return new Command("topics")
    .summary("list, create, grow and delete topics")
    .addCommand(
      command("list", "list all topics with their health").action(async (options) =>
        (await load()).listTopics(options),
      ),
    )
    .addCommand(
      command("show", "show the leader, replicas and offsets of each partition")
        .alias("describe")
        .argument("[topic]", `${about} (default: every topic)`)
        .action(async (name: string | undefined, options) => (await load()).showTopics(name, options)),
    )
    .addCommand(
      command("create", "create a topic; omitted options use the broker defaults")
        .argument(topic, about)
        .option("--partitions <n>", "number of partitions", integerIn(1, PARTITIONS_MAX))
        .option("--replication-factor <n>", "number of replicas of each partition", integerIn(1, REPLICAS_MAX))
        .option("--config <key=value>", "set a topic config; repeatable", collect, [])
        .option("--if-not-exists", "succeed without a change if the topic exists")
        .action(async (name: string, options) => (await load()).createTopic(name, options)),
    )
    .addCommand(
      command("grow", "add partitions to a topic; keys may then map to different partitions")
        .alias("alter")
        .argument(topic, about)
        .requiredOption("--partitions <n>", "new total number of partitions", integerIn(1, PARTITIONS_MAX))
        .action(async (name: string, options) => (await load()).growTopic(name, options)),
    )
    .addCommand(
      command("delete", "delete a topic with all its records")
        .argument(topic, about)
        .option("--if-exists", "succeed if the topic does not exist")
        .action(async (name: string, options) => (await load()).deleteTopic(name, options)),
    )
    .addCommand(skipDamagedCommand())
    .addCommand(skipStoreCheckCommand());
}

const skipDamagedCommand = (): Command =>
  command("skip-damaged", "skip the records of a partition that are damaged on every replica; this cannot be undone")
    .argument("<topic>", "name of the topic")
    .requiredOption("--partition <n>", "number of the partition", integerIn(0, 2 ** 31 - 1))
    .option("--offsets <ranges>", "confirm the offsets that are lost, as --dry-run prints them: 10-19,25")
    .option("--declare-lost <ids>", "declare the copies of these brokers lost; they must be down: 1,2", brokerIds)
    .option("--dry-run", "print the offsets, and skip nothing")
    .action(async (name: string, options) => (await import("./damage/skip-damaged.ts")).skipDamaged(name, options));

const skipStoreCheckCommand = (): Command =>
  command("skip-store-check", "let leaders that wait for the object store serve; records that they lack are lost")
    .argument("<topic>", "name of the topic")
    .option("--partition <n>", "number of the partition; by default every one that waits", integerIn(0, 2 ** 31 - 1))
    .option("--dry-run", "print the partitions that wait, and change nothing")
    .action(async (name: string, options) =>
      (await import("./tiering/skip-store-check.ts")).skipStoreCheck(name, options),
    );

function configsCommand(): Command {
  const load = () => import("./configs.ts");
  const of = (name: string, summary: string): Command =>
    command(name, summary)
      .option("--topic <topic>", "select this topic")
      .option("--broker <id>", "select this broker; all selects the cluster-wide default")
      .option("--group <group>", "select this share group, or this group with the consumer protocol");
  const yes = "do not ask for confirmation; without a terminal, required for a change that can delete records";
  return new Command("configs")
    .summary("show and change the configs of topics, brokers and groups")
    .addCommand(
      of("show", "show the configs that are set")
        .alias("describe")
        .option("--all", "include defaults")
        .action(async (options) => (await load()).showConfigs(options)),
    )
    .addCommand(
      of("set", "set configs atomically: all of them or none")
        .argument("<key=value...>", "configs, with Kafka's key names")
        .option("--yes", yes)
        .action(async (words: string[], options) => (await load()).setConfigs(words, options)),
    )
    .addCommand(
      of("unset", "reset keys to their defaults")
        .argument("<key...>", "Kafka's key names")
        .option("--yes", yes)
        .action(async (keys: string[], options) => (await load()).unsetConfigs(keys, options)),
    );
}

/** What administers a running cluster. */
export const adminCommands = (): Command[] => [
  topicsCommand(),
  configsCommand(),
  groupsCommand(),
  transactionsCommand(),
  setAsideCommand(),
  reassignCommand(),
  brokersCommand(),
  usersCommand(),
  aclsCommand(),
  quotasCommand(),
  tenantsCommand(),
  schemasCommand(),
  backupCommand(),
  mirrorCommand(),
];
