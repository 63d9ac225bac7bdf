import { Command, InvalidArgumentError, Option } from "commander";
import { ALLOW_OPEN_VARIABLE } from "#contract/mirror.ts";
import { ACCEPTED } from "#contract/mirror-report.ts";
import { TOPIC_PATTERN } from "#contract/name-patterns.ts";
import type { Shard } from "../../mirror/settings.ts";
import { adminCommand, clientCommand, integerIn, once, withOutput } from "../terminal/command-options.ts";

const SHARDS_MAX = 1000;
const ALLOW_OPEN_HINT = `(env: ${ALLOW_OPEN_VARIABLE}=true)`;

/** Reads `a*,b`, and adds to the values of earlier uses of the option. */
const patterns = (text: string, before: readonly string[] = []): string[] => [
  ...before,
  ...text.split(",").flatMap((pattern) => pattern.trim() || []),
];

export function topicPatterns(text: string, before?: readonly string[]): string[] {
  const all = patterns(text, before);
  if (all.length > 0 && all.every((pattern) => TOPIC_PATTERN.test(pattern))) return all;
  throw new InvalidArgumentError("It must be topic names in which * matches any text, not regular expressions.");
}

/** Not separated by commas, which group ids and subjects can contain. */
function acceptedIssues(text: string, before: readonly string[] = []): string[] {
  if (!ACCEPTED.pattern.test(text)) {
    throw new InvalidArgumentError("It must be topic:NAME, group:NAME or schema:SUBJECT; only these stop a promotion.");
  }
  const { lengthMax, countMax } = ACCEPTED;
  if (text.length <= lengthMax && before.length < countMax) return [...before, text];
  throw new InvalidArgumentError(`The limit is ${countMax} values of ${lengthMax} characters; use * in names.`);
}

const acceptOption = (): Option =>
  new Option(
    "--accept <kind:name>",
    "promote despite this missing topic, group or schema; * matches any text (repeatable)",
  ).argParser(acceptedIssues);

function acceptedDifferences(text: string, before: readonly string[] = []): string[] {
  if (/^(topic|records|setting|group|schema|acl):./.test(text)) return [...before, text];
  throw new InvalidArgumentError(
    "It must be KIND:NAME or KIND:NAME:REASON, where KIND is topic, records, setting, group, schema or acl.",
  );
}

function shard(text: string): Shard {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index < count && count <= SHARDS_MAX) return { index, count };
  throw new InvalidArgumentError(`It must be I/N, such as 0/2, with I below N and N at most ${SHARDS_MAX}.`);
}

/** Adds the options of `SourceOptions`. URLs have no `argParser`, because Commander quotes a rejected value. */
export const withSource = (command: Command): Command =>
  command
    .option("--from <host:port,…>", "bootstrap brokers of the source (default: those of --from-config)", once)
    .option("--from-config <file>", "Kafka client properties file for the source", once)
    .option(
      "--topics <patterns>",
      "select these topics; * matches any text, and a leading ! excludes (default: *)",
      topicPatterns,
    )
    .option("--groups <patterns>", 'select the offsets of these groups; "" selects none (default: *)', patterns)
    .option("--acls", "include the ACLs of the selected topics and groups")
    .option("--from-registry <url>", "include the schemas of this registry")
    .option("--from-registry-auth-file <file>", "authenticate with this file's USER:PASSWORD or Bearer TOKEN")
    .option("--from-registry-ca-file <file>", "trust the CA certificates in this PEM file for --from-registry");

const checkCommand = (): Command =>
  withOutput(withSource(new Command("check").summary("report what a mirror would copy, and what blocks the move")))
    .description(
      "Reads a Kafka cluster, and changes nothing. Reports what would be copied, what differs in Tidemark, and which " +
        "permissions are missing. Exits with 3 if something blocks the move.",
    )
    .addOption(
      new Option("--manifests [cluster]", "print a Cluster of this name, with its Topics and Users").preset("tidemark"),
    )
    .action(async (options) => (await import("./check.ts")).check(options));

const runCommand = (): Command =>
  withSource(clientCommand("run", "copy topics from another cluster continuously, with the same offsets"))
    .description(
      "Copies records, topics and group offsets from Kafka or Tidemark until ctrl-C, and writes nothing to the " +
        "source. Mirrored topics reject producers until they are promoted. A restarted mirror resumes.",
    )
    .option("--to-registry <url>", "copy schemas to this URL of the cluster's registry (default: found automatically)")
    .option("--promote <patterns>", "promote these topics once they are copied completely", topicPatterns)
    .addOption(acceptOption())
    .option("--allow-open", `add topics although only the source enforces ACLs ${ALLOW_OPEN_HINT}`)
    .option("--shard <i/n>", "copy only this share of the partitions; run all of 0/N to N-1/N (default: 0/1)", shard)
    .option("--rate <MB/s>", "fetch records at this rate at most (default: no limit)", integerIn(1, 100_000))
    .action(async (options) => (await import("./run.ts")).run(options));

const statusCommand = (): Command =>
  adminCommand("status", "show the state and lag of mirrored topics, and what is not copied")
    .option("--topics <patterns>", "select these topics; * matches any text (default: *)", topicPatterns)
    .option("--watch", "repeat every two seconds until ctrl-C; with --json, print one line each time")
    .action(async (options) => (await import("./status.ts")).showStatus(options));

const waitGroupCommand = (): Command =>
  withSource(adminCommand("wait-group", "wait until stopped groups can continue in the target"))
    .description(
      "Waits until the groups have no members and no open transactions in the source, and the mirror has copied " +
        "their last offsets. Changes nothing.",
    )
    .argument("<groups...>", "ids of consumer groups or share groups")
    .option("--timeout <seconds>", "fail after this time", integerIn(0, 86_400), 300)
    .action(async (groups, options) => (await import("./groups.ts")).waitForGroups(groups, options));

const returnGroupCommand = (): Command =>
  withSource(adminCommand("return-group", "carry the offsets of moved groups back to the source"))
    .description(
      "Writes the groups' offsets to the source, and lets the mirror follow the groups again. Rejects groups with " +
        "members in either cluster, or with promoted or failed topics. The command can be repeated.",
    )
    .argument("<groups...>", "ids of consumer groups or share groups")
    .option("--execute", "write the offsets (default: only show them)")
    .action(async (groups, options) => (await import("./groups.ts")).returnGroups(groups, options));

const verifyCommand = (): Command =>
  withSource(adminCommand("verify", "compare what is selected in the source with its copy"))
    .description(
      "Compares topics, records, settings, group offsets, schemas and ACLs, and changes nothing. Select the same as " +
        "for the mirror. Exits with 0 if every difference is documented or accepted, with 3 if another is found, " +
        "and with 1 if something could not be compared.",
    )
    .option(
      "--to-registry <url>",
      "compare schemas at this URL of the cluster's registry (default: found automatically)",
    )
    .option("--allow-open", `accept that only the source enforces ACLs ${ALLOW_OPEN_HINT}`)
    .option("--full", "compare every batch instead of samples")
    .option(
      "--accept <kind:name[:reason]>",
      "accept this difference; * matches any text (repeatable)",
      acceptedDifferences,
    )
    .option("--timeout <seconds>", "wait this long for the mirror to catch up (default: 30)", integerIn(0, 86_400))
    .action(async (options) => (await import("./verify.ts")).verify(options));

const promoteCommand = (): Command =>
  adminCommand("promote", "make mirrored topics writable, once they are copied completely")
    .description(
      "Stop the source's producers first. Changes nothing if topics, schemas or group offsets are missing. " +
        "Otherwise waits until the source is quiet and the mirror has copied everything, and " +
        "then makes the topics writable. A promotion cannot be undone. The command can be interrupted and repeated.",
    )
    .argument("[topics...]", "names of mirrored topics")
    .option("--all", "promote every mirrored topic")
    .addOption(acceptOption().conflicts("force"))
    .option("--force", "promote at once, without the source or the mirror process; uncopied records are lost")
    .option("--to-registry <url>", "with --force, end IMPORT mode at this registry URL (default: found automatically)")
    .option("-y, --yes", "do not ask for confirmation")
    .action(async (topics, options) => (await import("./promote.ts")).promote(topics, options));

export const mirrorCommand = (): Command =>
  new Command("mirror")
    .summary("copy topics from another cluster, and promote them")
    .addCommand(checkCommand())
    .addCommand(runCommand())
    .addCommand(statusCommand())
    .addCommand(waitGroupCommand())
    .addCommand(returnGroupCommand())
    .addCommand(verifyCommand())
    .addCommand(promoteCommand());
