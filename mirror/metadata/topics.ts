import { kafkaErrors } from "#base/error-codes.ts";
import type { SourceTopic } from "#contract/mirror.ts";
import { type MirrorIssue, TARGET_OPEN } from "#contract/mirror-report.ts";
import { isExclusion } from "#contract/name-patterns.ts";
import { syncsEachRecord } from "#contract/record-protection.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { mirrorTopics } from "../../client/admin/mirror-requests.ts";
import type { MirroredTopic, MirrorStatus } from "../../client/admin/mirror-status.ts";
import { KafkaError } from "../../client/errors.ts";
import type { MirrorContext } from "../context.ts";
import { exposureOf } from "../exposure.ts";
import { chunksOf, isOwnTopic, type ListedTopic, sourceTopics, targetStatus } from "./clusters.ts";
import {
  copiedConfigOf,
  DESCRIBED_KEYS,
  followedTopics,
  isSelectedTopic,
  isUpToDate,
  mayBeAnotherTopic,
} from "./topic-plan.ts";

const TOPICS_PER_REQUEST = 200;
const REJECTIONS: Readonly<Record<number, string>> = {
  [kafkaErrors.TOPIC_ALREADY_EXISTS]: "TopicExists",
  [kafkaErrors.TOPIC_AUTHORIZATION_FAILED]: "TargetAccessDenied",
  [kafkaErrors.INVALID_PARTITIONS]: "TooManyPartitions",
  [kafkaErrors.INVALID_CONFIG]: "SettingsRejected",
};

interface Round {
  readonly mirrored: ReadonlyMap<string, MirroredTopic>;
  readonly issues: MirrorIssue[];
}

const topicIssue = (name: string, cause: Pick<MirrorIssue, "reason" | "message">): MirrorIssue => ({
  kind: "topic",
  name,
  topic: name,
  ...cause,
});

function undescribedIssue(name: string, errorCode: number): MirrorIssue {
  const isDenied = errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
  const remedy = isDenied ? "grant the mirror's user DescribeConfigs on the topic" : "check the source's brokers";
  const message = `the source does not return the topic's settings (${new KafkaError(errorCode).errorName}); ${remedy}`;
  return topicIssue(name, { reason: isDenied ? "SourceAccessDenied" : "SourceUnavailable", message });
}

/** A source hides the topics that the user may not describe. Only a pattern without `*` shows that one is missing. */
function unlistedIssues(
  patterns: readonly string[],
  listed: readonly ListedTopic[],
  status: MirrorStatus,
): MirrorIssue[] {
  const known = new Set([...listed, ...status.topics, ...status.promotions].map(({ name }) => name));
  const message = "the source does not list the topic; check its name, and grant the mirror's user Describe on it";
  return patterns
    .filter((name) => !isExclusion(name) && !name.includes("*") && !known.has(name))
    .filter((name) => isSelectedTopic(patterns, { name, isInternal: false }))
    .map((name) => topicIssue(name, { reason: "SourceTopicNotFound", message }));
}

/** Creates the source's topics in the target, and follows their partition counts and settings. */
export class TopicCopier {
  readonly #context: MirrorContext;
  #issues: readonly MirrorIssue[] = [];
  /**
   * By name, the conflicts with local topics. The controller blocks a topic's producers while it checks that the topic
   * is empty, so the request is repeated only after one of the two topics has changed.
   */
  readonly #conflicts = new Map<string, { pair: string; issue: MirrorIssue }>();

  constructor(context: MirrorContext) {
    this.#context = context;
  }

  /** Copies the named topics, or with null all selected topics. */
  async copy(names: readonly string[] | null): Promise<void> {
    const { target, settings, report } = this.#context;
    const listed = await sourceTopics(this.#context, names);
    const status = await targetStatus(target, names);
    // A source lists no topics while it restarts, which resolves no issue.
    if (listed.length === 0 && status.topics.some((topic) => isOwnTopic(this.#context, topic))) return;
    const mirrored = new Map(status.topics.map((topic) => [topic.name, topic]));
    const issues =
      names === null
        ? unlistedIssues(settings.topics, listed, status)
        : this.#issues.filter(({ name }) => !names.includes(name));
    for (const chunk of chunksOf(followedTopics(listed, status), TOPICS_PER_REQUEST)) {
      const changed = (await this.#withConfigs(chunk, { mirrored, issues })).filter((topic) => {
        const local = mirrored.get(topic.name);
        return !isUpToDate(topic, local) && !mayBeAnotherTopic(topic, local);
      });
      if (changed.length > 0) await this.#mirror(changed, { mirrored, issues });
    }
    this.#issues = issues;
    if (names === null && listed.length > 0) {
      const existing = new Set(listed.map(({ name }) => name));
      for (const name of this.#conflicts.keys()) if (!existing.has(name)) this.#conflicts.delete(name);
    }
    report.replace("topics", issues);
  }

  async #withConfigs(topics: readonly ListedTopic[], { mirrored, issues }: Round): Promise<SourceTopic[]> {
    const resources = topics.map(({ name }) => ({
      resourceType: resourceTypes.topic,
      resourceName: name,
      configurationKeys: DESCRIBED_KEYS,
    }));
    const request = { resources, includeSynonyms: false, includeDocumentation: false };
    const { results } = await this.#context.source.requestUnchecked(describeConfigs, request);
    const byName = new Map(results.map((result) => [result.resourceName, result]));
    return topics.flatMap((topic) => {
      const result = byName.get(topic.name);
      if (result?.errorCode !== 0) {
        issues.push(undescribedIssue(topic.name, result?.errorCode ?? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION));
        // A mirrored topic still gets its new partitions.
        const local = mirrored.get(topic.name);
        return local?.mirror && local.mirror.state !== "checking" ? [{ ...topic, config: local.copiedConfig }] : [];
      }
      const values = result.configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const]));
      const effective = Object.fromEntries(values);
      const { config, problems } = copiedConfigOf(effective, mirrored.get(topic.name)?.copiedConfig);
      if (problems.length > 0) {
        const message = `${problems.join("; ")}; a value that you set in the target takes precedence`;
        issues.push({
          ...topicIssue(topic.name, { reason: "SettingReplaced", message }),
          kind: "setting",
          isExpected: true,
        });
      }
      return [{ ...topic, config, isSynced: syncsEachRecord(effective) }];
    });
  }

  /** Omits the new topics if their copies would be less protected than the source. Mirrored topics continue. */
  async #withoutExposed(topics: readonly SourceTopic[], { mirrored, issues }: Round): Promise<readonly SourceTopic[]> {
    const { settings, sourceClusterId } = this.#context;
    const { continued = [], added = [] } = Object.groupBy(topics, ({ name }) =>
      mirrored.get(name)?.mirror?.sourceClusterId === sourceClusterId ? "continued" : "added",
    );
    const exposure = added.length === 0 || settings.allowsOpen === true ? null : await exposureOf(this.#context);
    if (exposure === null) return topics;
    const message = `${exposure.problem}; ${exposure.remedy}`;
    for (const { name } of added) issues.push(topicIssue(name, { reason: TARGET_OPEN, message }));
    return continued;
  }

  async #mirror(changed: readonly SourceTopic[], { mirrored, issues }: Round): Promise<void> {
    const { target, logger } = this.#context;
    const local = await target.call((kafka) => kafka.metadata(changed.map(({ name }) => name)));
    const localIds = new Map(local.topics.map(({ name, topicId }) => [name, topicId]));
    for (const { name, errorCode } of local.topics) {
      if (errorCode !== kafkaErrors.TOPIC_AUTHORIZATION_FAILED) continue;
      const message = "the target hides the topic from the mirror's user; grant it Describe and Read on the topic";
      issues.push(topicIssue(name!, { reason: "TargetAccessDenied", message }));
    }
    const pairOf = ({ name, sourceTopicId, partitionCount }: SourceTopic): string =>
      `${sourceTopicId} ${partitionCount} ${localIds.get(name)}`;
    const wanted = changed.filter((source) => {
      const conflict = this.#conflicts.get(source.name);
      if (conflict?.pair !== pairOf(source)) return true;
      issues.push(conflict.issue);
      return false;
    });
    const topics = await this.#withoutExposed(wanted, { mirrored, issues });
    if (topics.length === 0) return;
    for (const [index, { errorCode, errorMessage }] of (await mirrorTopics(target, topics)).entries()) {
      const source = topics[index]!;
      const { name: topic, partitionCount: partitions } = source;
      if (errorCode === 0) {
        logger.info(mirrored.has(topic) ? "topic updated" : "topic mirrored", { topic, partitions });
        continue;
      }
      const message = new KafkaError(errorCode, errorMessage).description;
      const issue = topicIssue(topic, { reason: REJECTIONS[errorCode] ?? "TopicRejected", message });
      if (errorCode === kafkaErrors.TOPIC_ALREADY_EXISTS) this.#conflicts.set(topic, { pair: pairOf(source), issue });
      issues.push(issue);
    }
  }
}
