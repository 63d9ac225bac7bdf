import { Command } from "commander";
import { aclsCommand, quotasCommand, usersCommand } from "./access/command.ts";
import { reassignCommand } from "./reassign/command.ts";
import { collect, adminCommand as command, partitionOption, wholeNumber } from "./terminal/command-options.ts";
import { transactionsCommand } from "./transactions/command.ts";

const PARTITIONS_MAX = 100_000;
const REPLICAS_MAX = 32_767;

function groupsCommand(): Command {
  const load = () => import("./groups/groups.ts");
  return new Command("groups")
    .alias("consumer-groups")
    .summary("show and change consumer groups")
    .addCommand(
      command("list", "every group, with its state").action(async (options) => (await load()).listGroups(options)),
    )
    .addCommand(
      command("show", "members of a group, what it has committed, and how far it is behind")
        .alias("describe")
        .argument("<group>", "name of the group")
        .action(async (group: string, options) => (await load()).showGroup(group, options)),
    )
    .addCommand(
      command("reset", "commit other offsets for a group without members")
        .argument("<group>", "name of the group; it need not exist yet")
        .requiredOption("--topic <topic>", "the topic whose offsets change")
        .addOption(partitionOption())
        .requiredOption(
          "--to <where>",
          "beginning, end, an offset, +N, -N, or a time as 2026-11-28T12:00:00Z (UTC) or -1h",
        )
        .option("--dry-run", "only show what would be committed")
        .action(async (group: string, options) => (await load()).resetGroup(group, options)),
    )
    .addCommand(
      command("delete", "forget a group without members, with all that it committed")
        .argument("<group>", "name of the group")
        .action(async (group: string, options) => (await load()).deleteGroup(group, options)),
    );
}

function topicsCommand(): Command {
  const load = () => import("./topics.ts");
  const topic = "<topic>";
  const about = "name of the topic";
  return new Command("topics")
    .summary("show, create, enlarge and delete topics")
    .addCommand(
      command("list", "every topic, and what of it is missing").action(async (options) =>
        (await load()).listTopics(options),
      ),
    )
    .addCommand(
      command("show", "leader, replicas and offsets of every partition")
        .alias("describe")
        .argument("[topic]", `${about} (default: every topic)`)
        .action(async (name: string | undefined, options) => (await load()).showTopics(name, options)),
    )
    .addCommand(
      command("create", "a new topic; what is not said is as the brokers' defaults say")
        .argument(topic, about)
        .option("--partitions <n>", "number of partitions", wholeNumber(1, PARTITIONS_MAX))
        .option("--replication-factor <n>", "replicas of each", wholeNumber(1, REPLICAS_MAX))
        .option("--config <key=value>", "a setting of the topic; may be given several times", collect, [])
        .option("--if-not-exists", "succeed without a change if the topic exists")
        .action(async (name: string, options) => (await load()).createTopic(name, options)),
    )
    .addCommand(
      command("grow", "more partitions for a topic; keys may then go to other partitions than before")
        .alias("alter")
        .argument(topic, about)
        .requiredOption("--partitions <n>", "how many it has then", wholeNumber(1, PARTITIONS_MAX))
        .action(async (name: string, options) => (await load()).growTopic(name, options)),
    )
    .addCommand(
      command("delete", "a topic with all its records")
        .argument(topic, about)
        .option("--if-exists", "succeed if the topic does not exist")
        .action(async (name: string, options) => (await load()).deleteTopic(name, options)),
    )
    .addCommand(skipDamagedCommand());
}

const skipDamagedCommand = (): Command =>
  command("skip-damaged", "skip the records of a partition that are damaged on every replica; this cannot be undone")
    .argument("<topic>", "name of the topic")
    .requiredOption("--partition <n>", "number of the partition", wholeNumber(0, 2 ** 31 - 1))
    .option("--offsets <ranges>", "confirm the offsets that are lost, as --dry-run prints them: 10-19,25")
    .option("--dry-run", "print the offsets, and skip nothing")
    .action(async (name: string, options) => (await import("./damage/skip-damaged.ts")).skipDamaged(name, options));

function configsCommand(): Command {
  const load = () => import("./configs.ts");
  const of = (name: string, summary: string): Command =>
    command(name, summary)
      .option("--topic <topic>", "of this topic")
      .option("--broker <id>", "of this broker, or of all")
      .option("--group <group>", "of this group of KIP-848, or this share group");
  return new Command("configs")
    .summary("show and change settings of topics, brokers and groups")
    .addCommand(
      of("show", "what is set")
        .alias("describe")
        .option("--all", "what is in force, defaults too")
        .action(async (options) => (await load()).showConfigs(options)),
    )
    .addCommand(
      of("set", "set keys: all of them, or none")
        .argument("<key=value...>", "settings, by Kafka's names")
        .action(async (words: string[], options) => (await load()).setConfigs(words, options)),
    )
    .addCommand(
      of("unset", "let the default count again")
        .argument("<key...>", "settings, by Kafka's names")
        .action(async (keys: string[], options) => (await load()).unsetConfigs(keys, options)),
    );
}

/** What administers a running cluster. */
export const adminCommands = (): Command[] => [
  topicsCommand(),
  configsCommand(),
  groupsCommand(),
  transactionsCommand(),
  reassignCommand(),
  usersCommand(),
  aclsCommand(),
  quotasCommand(),
];
