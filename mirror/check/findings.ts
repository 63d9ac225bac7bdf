import { shellCommand } from "#base/shell-command.ts";
import { topicConfigKeys } from "#contract/config-keys.ts";
import { isTrue } from "#contract/config-text.ts";
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import { MIRRORED_PARTITIONS_MAX } from "#contract/mirror.ts";
import { TARGET_OPEN } from "#contract/mirror-report.ts";
import { FIXED_KEYS, isIgnoredSetting } from "#contract/ignored-keys.ts";
import { unmatchedPatterns } from "#contract/name-patterns.ts";
import { copiedConfigOf, DESCRIBED_KEYS } from "../metadata/topic-plan.ts";
import { type Selection, SUBJECTS, type Survey } from "./survey.ts";
import type { SurveyedTopic } from "./topic-survey.ts";

/** `blocker`: a selected part cannot be copied or promoted. `difference`: the move works, but something changes. */
export type Severity = "blocker" | "difference" | "unchecked";

export interface Finding {
  readonly severity: Severity;
  /** In UpperCamelCase, for programs. */
  readonly reason: string;
  /** What is wrong and what to do. */
  readonly message: string;
  /** The topics, groups, users or partitions that it applies to; empty if it applies to the cluster. */
  readonly names: readonly string[];
}

/** No finding for an empty list of names. */
const about =
  (severity: Severity) =>
  (reason: string, message: string, names?: readonly string[]): Finding[] =>
    names?.length === 0 ? [] : [{ severity, reason, message, names: names ?? [] }];
const [blocker, difference, unchecked] = [about("blocker"), about("difference"), about("unchecked")];

const TIERING_KEY = "remote.storage.enable";
/** These list broker ids, and last only as long as a reassignment. */
export const isThrottleKey = (key: string): boolean => key.includes(".throttled.");
export const isTieringKey = (key: string): boolean => /(^|\.)(remote|local\.retention)\./.test(key);

const namesOf = (topics: readonly SurveyedTopic[], has: (topic: SurveyedTopic) => boolean): string[] =>
  topics.filter(has).map(({ name }) => name);

function permissionFindings({ topics, hiddenTopics, groups }: Survey): Finding[] {
  const missing = (what: string, names: readonly string[]): Finding[] =>
    blocker("MissingPermission", `the user needs ${what}`, names);
  const withoutRead = namesOf(topics, ({ deniedOperations }) => deniedOperations.includes("READ"));
  const deniedGroups = (groups ?? []).flatMap(({ id, isDenied }) => (isDenied ? id : []));
  return [
    ...missing("Read and DescribeConfigs on these topics, which it cannot see", hiddenTopics),
    ...missing("Read on these topics", withoutRead),
    ...missing(
      "DescribeConfigs on these topics",
      namesOf(topics, ({ config }) => config === null),
    ),
    ...missing("Describe on these groups", deniedGroups),
  ];
}

function unreadFindings({ unread }: Survey, { copiesAcls, groups }: Selection): Finding[] {
  const needed: string[] = [SUBJECTS.schemas];
  if (copiesAcls) needed.push(SUBJECTS.acls);
  if (groups.length > 0) needed.push(SUBJECTS.groups);
  const alike = Map.groupBy(unread, (one) => `${needed.includes(one.subject)} ${one.permission ?? one.error}`);
  return [...alike.values()].flatMap((all) => {
    const { subject, permission, error } = all[0]!;
    const subjects = all.map((one) => one.subject).join(", ");
    const report = needed.includes(subject) ? blocker : unchecked;
    if (permission === null) return report("RequestFailed", `cannot read ${subjects}: ${error}`);
    return report("MissingPermission", `the user needs ${permission} to read ${subjects}`);
  });
}

const FIRST_COPY_MS_MIN = 3_600_000;
const SLOW_COPY_BYTES_PER_MS = 10_000;

/** The topic fails if the source may have removed tombstones that the mirror has yet to copy. */
function mayOvertakeCopy({ config, records, sizeBytes }: SurveyedTopic): boolean {
  const copyMs = Math.max(FIRST_COPY_MS_MIN, (sizeBytes ?? 0) / SLOW_COPY_BYTES_PER_MS);
  return (
    !!records && !!config?.["cleanup.policy"]?.includes("compact") && Number(config["delete.retention.ms"]) < copyMs
  );
}

function recordFindings(survey: Survey, selection: Selection): Finding[] {
  const { topics, hiddenTopics, idleTransactions, hasTopicIds } = survey;
  const unmatched = unmatchedPatterns(selection.topics, [...namesOf(topics, () => true), ...hiddenTopics]);
  const hasOldFormat = ({ messageFormat, config }: SurveyedTopic): boolean =>
    (messageFormat ?? 2) < 2 || /^0\.(8|9|10)\./.test(config?.["message.format.version"] ?? "");
  const transactions = (isHanging: boolean | null): string[] =>
    idleTransactions
      .filter((one) => one.isHanging === isHanging)
      .map(({ topic, partition, startOffset }) => `${topic}-${partition} at offset ${startOffset}`);
  const abort =
    "a promotion waits for it: confirm with " +
    "`kafka-transactions.sh --bootstrap-server SOURCE find-hanging --topic TOPIC`, and abort it";
  return [
    ...blocker("NoMatch", "no topic that the user may describe matches these patterns", unmatched),
    ...blocker(
      "PartitionUnavailable",
      "these topics have partitions whose offsets cannot be read; start the source's brokers that are down",
      namesOf(topics, ({ records }) => records === null),
    ),
    ...blocker(
      "OldMessageFormat",
      "Tidemark cannot store message formats 0 and 1; wait until such records expire, or use MirrorMaker 2",
      namesOf(topics, hasOldFormat),
    ),
    ...blocker(
      "TooManyPartitions",
      `a mirrored topic can have at most ${MIRRORED_PARTITIONS_MAX} partitions; use MirrorMaker 2`,
      namesOf(topics, ({ partitionCount }) => partitionCount > MIRRORED_PARTITIONS_MAX),
    ),
    ...blocker("HangingTransaction", `no coordinator lists an open transaction; ${abort}`, transactions(true)),
    ...difference(
      "ShortTombstoneRetention",
      "a compacted topic fails if its first copy takes longer than delete.retention.ms; raise that at the source",
      namesOf(topics, mayOvertakeCopy),
    ),
    ...unchecked("IdleTransaction", `an open transaction may be hanging; ${abort}`, transactions(null)),
    ...(hasTopicIds ? [] : difference("NoTopicIds", "the source has no topic ids; do not re-create a mirrored topic")),
  ];
}

export const WEAK_FLUSH_REASON = "it could make the target less durable than its default";

/** For the topic key and for its broker default. */
export const isWeakFlush = (key: string, value: string): boolean =>
  ["flush.messages", "log.flush.interval.messages"].includes(key) && Number(value) > 1;

function settingFindings({ name, config, nonDefaultConfig }: SurveyedTopic): Finding[] {
  if (config === null) return [];
  const copied = copiedConfigOf(config);
  const local = Object.entries(nonDefaultConfig).flatMap(([key, value]) => {
    if (isWeakFlush(key, value)) {
      return difference("SettingNotCopied", `${key}=${value} is not copied; ${WEAK_FLUSH_REASON}`, [name]);
    }
    if (DESCRIBED_KEYS.includes(key) || isThrottleKey(key) || isTieringKey(key)) return [];
    const known = topicConfigKeys.get(key);
    const problem = validateTopicConfig({ [key]: value });
    if (known === undefined) return difference("UnsupportedSetting", `Tidemark lacks the topic setting ${key}`, [name]);
    if (problem !== null) return difference("UnsupportedSetting", problem, [name]);
    if (canonicalTopicConfig({ [key]: value })[key] === known.defaultValue) return [];
    if (known.isHint === true) return difference("IgnoredSetting", `${key}=${value} has no effect in Tidemark`, [name]);
    const message = `${key}=${value} is not copied; set it on the target, as the output of --manifests does`;
    return difference("SettingNotCopied", message, [name]);
  });
  const tiering =
    "tiered storage is not copied, and the size omits remote segments; enable tiering on the target, or provide " +
    "disks for all records";
  return [
    ...copied.problems.flatMap((problem) => difference("UnsupportedSetting", problem, [name])),
    ...local,
    ...(isTrue(config[TIERING_KEY] ?? "") ? difference("TieredStorage", tiering, [name]) : []),
  ];
}

/** Broker settings that turn on something that Tidemark lacks, with the values that do. */
const MISSING_FEATURES: readonly (readonly [key: RegExp, value: RegExp, feature: string])[] = [
  [/sasl\.enabled\.mechanisms$/, /GSSAPI/, "Kerberos"],
  [/^delegation\.token\.(secret|master)\.key$/, /^/, "delegation tokens"],
  [/^transaction\.two\.phase\.commit\.enable$/, /true/i, "two-phase commit"],
  [/^(create\.topic|alter\.config)\.policy\.class\.name$|^client\.quota\.callback\.class$/, /./, "Java plugins"],
  [/^(authorizer\.class\.name|principal\.builder\.class)$/, /^(?!(org\.apache\.)?kafka\.)./, "Java plugins"],
];

function brokerFindings({ brokerConfig, hasSeveralLogDirs }: Survey): Finding[] {
  const settings = Object.entries(brokerConfig ?? {}).flatMap(([key, value]) => {
    const [, , feature] = MISSING_FEATURES.find(([keys, values]) => keys.test(key) && values.test(value)) ?? [];
    if (feature !== undefined) {
      return difference("MissingFeature", `Tidemark does not support ${feature}, which these settings enable`, [key]);
    }
    const fixed = FIXED_KEYS.get(key);
    if (fixed === undefined || isIgnoredSetting(key, value)) return [];
    return difference("FixedSetting", `${key} is ${value}, but in Tidemark always ${fixed.value}; ${fixed.advice}`);
  });
  const oneVolume = "a Tidemark broker has one log directory; give it one volume of the total size";
  return [...settings, ...(hasSeveralLogDirs ? difference("MissingFeature", oneVolume) : [])];
}

function clientFindings(survey: Survey, { copiesAcls }: Selection): Finding[] {
  const { groups, acls, users, quotas, delegationTokenCount, subjectCount, topics, unread } = survey;
  const streams = (groups ?? []).flatMap(({ id, type }) => (type === "streams" ? id : []));
  const hasAcls = Array.isArray(acls) && acls.length > 0;
  const hasRegistry = subjectCount !== null || unread.some(({ subject }) => subject === SUBJECTS.schemas);
  const quotaNames = (quotas ?? []).map(({ entity }) => quotaEntityText(entity));
  const when = (condition: boolean, reason: string, message: string): Finding[] =>
    condition ? difference(reason, message) : [];
  return [
    ...difference("StreamsGroup", "Tidemark lacks Streams groups (KIP-1071); set group.protocol=classic", streams),
    ...difference("GroupSettings", "the settings of these groups are not copied", survey.configuredGroups ?? []),
    ...difference("MissingFeature", "Tidemark lacks client telemetry (KIP-714)", survey.telemetrySubscriptions ?? []),
    ...when(
      !!delegationTokenCount,
      "DelegationTokens",
      "delegation tokens exist; their clients need other credentials",
    ),
    ...difference("Passwords", "passwords cannot be copied; give each User a passwordSecretRef", users ?? []),
    ...difference("Quotas", "quotas are not copied; set them in Users or with `tidemark quotas`", quotaNames),
    ...when(survey.usesIam, "IamPolicies", "IAM policies are not copied; give each application a User with its access"),
    ...when(
      acls !== "disabled" || survey.usesIam,
      TARGET_OPEN,
      "the source may restrict access, so the mirror needs a target that enforces ACLs; secure the target, or " +
        "accept that every client reads the copy, and run the mirror with --allow-open",
    ),
    ...when(hasAcls && !copiesAcls, "Acls", "ACLs are not copied; add --acls, or declare them in Users"),
    ...when(hasAcls && copiesAcls, "Acls", "super.users and ACLs on the cluster or on * are not copied; use Users"),
    ...when(acls === "disabled" && copiesAcls, "Acls", "the source has no authorizer, so --acls copies nothing"),
    ...difference(
      "SchemaRegistry",
      "this topic belongs to a schema registry; add --from-registry to copy its schemas",
      namesOf(topics, ({ name }) => name === "_schemas" && !hasRegistry),
    ),
    ...(acls === null || survey.usesIam
      ? unchecked("HiddenNames", "topics and groups that the user may not describe are omitted")
      : []),
  ];
}

function connectFindings({ connectGroups, omittedConnectTopics }: Survey): Finding[] {
  const guide = "see docs/how-to/connect.md";
  const workers = `Kafka Connect's workers cannot run on mirrored topics, and must move with their state; ${guide}`;
  const omitted = `these topics may have Kafka Connect's state; add them to --topics, and ${guide}`;
  return [
    ...difference("ConnectCluster", workers, connectGroups),
    ...difference("ConnectTopicNotSelected", omitted, omittedConnectTopics),
  ];
}

function registryFindings({ compatibilityLevel: level }: Survey): Finding[] {
  if (level === null || level === "BACKWARD") return [];
  const problem = `the global compatibility level ${level} is not copied, and Tidemark's default is BACKWARD`;
  const remedy = `set it with \`${shellCommand(["schemas", "compatibility", "--set", level])}\``;
  return difference("GlobalCompatibility", `${problem}; ${remedy}`);
}

export const quotaEntityText = (entity: Readonly<Record<string, string | null>>): string =>
  Object.entries(entity)
    .map(([type, name]) => `${type}=${name ?? "<default>"}`)
    .join(" ");

const SEVERITIES: readonly Severity[] = ["blocker", "difference", "unchecked"];

/** Blockers first. Findings that differ only in their names are merged. */
export function findingsOf(survey: Survey, selection: Selection): Finding[] {
  const all = [
    ...permissionFindings(survey),
    ...unreadFindings(survey, selection),
    ...recordFindings(survey, selection),
    ...survey.topics.flatMap(settingFindings),
    ...brokerFindings(survey),
    ...clientFindings(survey, selection),
    ...connectFindings(survey),
    ...registryFindings(survey),
  ];
  return [...Map.groupBy(all, ({ message }) => message).values()]
    .map((alike) => ({ ...alike[0]!, names: alike.flatMap(({ names }) => names) }))
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}
