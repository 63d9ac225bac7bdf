import { kafkaErrors } from "#base/error-codes.ts";
import type { Logger } from "#base/logging.ts";
import type { SourceTopic } from "#contract/mirror.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { mirrorTopics } from "../../client/admin/mirror-requests.ts";
import { KafkaError } from "../../client/errors.ts";
import type { MirrorContext } from "../context.ts";
import { chunksOf, type ListedTopic, sourceTopics, targetStatus, warningOnce } from "./clusters.ts";
import { copiedConfigOf, DESCRIBED_KEYS, followedTopics, hasGainedTopicId, isUpToDate } from "./topic-plan.ts";

const TOPICS_PER_REQUEST = 200;
const NOT_MIRRORED = "topic is not mirrored";
const GAINED_TOPIC_ID =
  "the source's topic has gained a topic id; delete the target's topic to copy it again, or promote it with --force";

/** Creates the source's topics in the target, and follows their partition counts and settings. */
export class TopicCopier {
  readonly #context: MirrorContext;
  readonly #warn: Logger["warn"];
  /**
   * By name, the conflicts with local topics. The controller blocks a topic's producers while it checks that the topic
   * is empty, so the request is repeated only after one of the two topics has changed.
   */
  readonly #conflicts = new Map<string, { pair: string; reason: string }>();

  constructor(context: MirrorContext) {
    this.#context = context;
    this.#warn = warningOnce(context);
  }

  /** Copies the named topics, or with null all selected topics. */
  async copy(names: readonly string[] | null): Promise<void> {
    const { target } = this.#context;
    const listed = await sourceTopics(this.#context, names);
    const status = await targetStatus(target, names);
    const mirrored = new Map(status.topics.map((topic) => [topic.name, topic]));
    for (const { name: topic } of listed.filter((source) => hasGainedTopicId(source, mirrored.get(source.name)))) {
      this.#warn("group offsets, settings and new partitions are no longer copied", { topic, reason: GAINED_TOPIC_ID });
    }
    for (const chunk of chunksOf(followedTopics(listed, status), TOPICS_PER_REQUEST)) {
      const changed = (await this.#withConfigs(chunk)).filter((topic) => !isUpToDate(topic, mirrored.get(topic.name)));
      if (changed.length > 0) await this.#mirror(changed, (name) => !mirrored.has(name));
    }
  }

  async #withConfigs(topics: readonly ListedTopic[]): Promise<SourceTopic[]> {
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
      if (result === undefined || result.errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION) return [];
      if (result.errorCode !== 0) {
        const isDenied = result.errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
        const cause = isDenied ? "grant DescribeConfigs on it" : new KafkaError(result.errorCode).description;
        this.#warn(NOT_MIRRORED, { topic: topic.name, reason: `the source does not describe the topic: ${cause}` });
        return [];
      }
      const values = result.configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const]));
      const { config, problems } = copiedConfigOf(Object.fromEntries(values));
      const message = config === null ? NOT_MIRRORED : "topic setting is not copied";
      for (const reason of problems) this.#warn(message, { topic: topic.name, reason });
      return config === null ? [] : [{ ...topic, config }];
    });
  }

  async #mirror(changed: readonly SourceTopic[], isNew: (name: string) => boolean): Promise<void> {
    const { target, logger } = this.#context;
    const local = await target.call((kafka) => kafka.metadata(changed.map(({ name }) => name)));
    const localIds = new Map(local.topics.map(({ name, topicId }) => [name, topicId]));
    const pairOf = ({ name, sourceTopicId, partitionCount }: SourceTopic): string =>
      `${sourceTopicId} ${partitionCount} ${localIds.get(name)}`;
    const topics = changed.filter((source) => {
      const conflict = this.#conflicts.get(source.name);
      if (conflict?.pair !== pairOf(source)) return true;
      this.#warn(NOT_MIRRORED, { topic: source.name, reason: conflict.reason });
      return false;
    });
    if (topics.length === 0) return;
    for (const [index, { errorCode, errorMessage }] of (await mirrorTopics(target, topics)).entries()) {
      const source = topics[index]!;
      const { name: topic, partitionCount: partitions } = source;
      if (errorCode === 0) {
        logger.info(isNew(topic) ? "topic mirrored" : "topic updated", { topic, partitions });
        continue;
      }
      const reason = new KafkaError(errorCode, errorMessage).description;
      const isConflict = errorCode === kafkaErrors.TOPIC_ALREADY_EXISTS;
      if (isConflict) this.#conflicts.set(topic, { pair: pairOf(source), reason });
      this.#warn(isConflict || isNew(topic) ? NOT_MIRRORED : "topic is not updated", { topic, reason });
    }
  }
}
