import Type, { type Static } from "typebox";
import { topicConfigKeys } from "#contract/config-keys.ts";
import { matching, rules } from "./cel.ts";
import { clusterRefOf } from "./cluster-ref.ts";
import { conditionsSchema } from "./conditions.ts";
import { API_VERSION, closed, count, metadata, objectName, onKubernetes, wholeNumber } from "./fields.ts";
import { CONFIG_KEY_LENGTH_MAX, CONFIG_KEYS_MAX, configSchema, numberIn, numberOf } from "./kafka-config.ts";
import { sharesSchema } from "./tenants.ts";

const TOPIC_NAME_LENGTH_MAX = 249;
const PARTITIONS_MAX = 100_000;
const MIN_ISR = "min.insync.replicas";

interface Spec {
  readonly replicationFactor?: number;
  readonly config?: Record<string, string>;
  readonly unmanagedConfig?: readonly string[];
}

const specSchema = closed(
  {
    clusterRef: clusterRefOf("Topic", { description: "The Cluster that hosts the topic. Immutable." }),
    topicName: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: TOPIC_NAME_LENGTH_MAX,
        // RE2 knows no look-ahead: any number of dots before another character, or three and more alone.
        ...matching(
          "^([.]*[a-zA-Z0-9_-][a-zA-Z0-9._-]*|[.]{3,})$",
          "be letters, digits, '.', '_' and '-', and neither '.' nor '..'",
        ),
        description: "The topic's name in Kafka. Defaults to metadata.name. Immutable.",
      }),
    ),
    partitions: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: PARTITIONS_MAX,
        format: "int32",
        description:
          "Number of partitions; can only be increased. If omitted, `num.partitions` applies and clients may " +
          "change the number.",
      }),
    ),
    replicationFactor: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 100,
        format: "int32",
        description:
          "Number of replicas of each partition. If omitted, `default.replication.factor` applies and clients " +
          "may change the number.",
      }),
    ),
    config: Type.Optional(
      configSchema(
        "Topic configuration, with Kafka's keys. The operator enforces these keys and resets all others to the " +
          "cluster's defaults, except for those in status.keptConfig.",
        topicConfigKeys,
      ),
    ),
    unmanagedConfig: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: CONFIG_KEY_LENGTH_MAX }), {
        maxItems: CONFIG_KEYS_MAX,
        description: "Configuration keys that the operator leaves to clients.",
        "x-kubernetes-list-type": "set",
        ...onKubernetes,
      }),
    ),
    sharedWith: Type.Optional(sharesSchema),
    deletionPolicy: Type.Optional(
      Type.Enum(["Delete", "Retain"], {
        type: "string",
        default: "Delete",
        description:
          "Whether the topic and its records are deleted or retained when the Topic is deleted. The deletion waits " +
          "for the Cluster's spec.topicDeletionDelay.",
        // One machine keeps every topic whose Topic is gone from the files.
        "x-tidemark-kubernetes-only": ["Delete"],
      }),
    ),
    skipDeletionDelay: Type.Optional(
      Type.Boolean({
        description:
          "Whether deleting the Topic deletes its records at once, without the Cluster's spec.topicDeletionDelay. " +
          "It has no effect with deletionPolicy: Retain.",
        ...onKubernetes,
      }),
    ),
  },
  {
    description: "Desired state of the topic.",
    ...rules(
      {
        rule: null,
        message: "must not have a key in both config and unmanagedConfig; remove it from one of them",
        holds: ({ config = {}, unmanagedConfig = [] }: Spec) =>
          unmanagedConfig.every((key) => !Object.hasOwn(config, key)),
      },
      {
        rule: `!has(self.replicationFactor) || ${numberIn("self.config", MIN_ISR, "0")} <= self.replicationFactor`,
        message: `must not have config ${MIN_ISR} above replicationFactor; lower it or raise replicationFactor`,
        holds: ({ config, replicationFactor }: Spec) =>
          replicationFactor === undefined || (numberOf(config, MIN_ISR) ?? 0) <= replicationFactor,
      },
      {
        rule: "!has(self.partitions) || !has(oldSelf.partitions) || self.partitions >= oldSelf.partitions",
        message:
          "must not have fewer partitions than before: records would be lost; restore the previous number or " +
          "create a new topic",
      },
    ),
  },
);

const statusSchema = closed(
  {
    observedGeneration: Type.Optional(wholeNumber("Generation of the Topic that this status describes.")),
    conditions: Type.Optional(conditionsSchema),
    takesOverFrom: Type.Optional(
      Type.String({
        maxLength: 317,
        description: "Namespace and name of the conflicting Topic, if deleting it hands the topic over to this Topic.",
      }),
    ),
    topicName: Type.Optional(Type.String({ maxLength: TOPIC_NAME_LENGTH_MAX, description: "Name in Kafka." })),
    topicId: Type.Optional(
      Type.String({
        maxLength: 64,
        description: "Kafka topic id. It changes when the topic is deleted and recreated.",
      }),
    ),
    partitions: count("Number of partitions."),
    replicationFactor: count("Number of replicas of each partition."),
    underReplicatedPartitions: count("Number of under-replicated partitions."),
    offlinePartitions: count("Number of partitions without a leader."),
    reassigningPartitions: count("Number of partitions that are being reassigned."),
    bytesLeft: Type.Optional(wholeNumber("Bytes that remain to be copied during a reassignment.")),
    mirror: Type.Optional(
      Type.String({
        maxLength: 64,
        description:
          "Present if the topic is or was mirrored: checking, copying, draining, closing, failed or promoted.",
      }),
    ),
    keptConfig: Type.Optional(
      Type.Record(Type.String(), Type.String({ maxLength: 1024 }), {
        maxProperties: CONFIG_KEYS_MAX,
        description:
          "Settings that the spec omits and the operator does not reset: they protected records when this Topic " +
          "took over the topic, or a mirror has copied them. To change one, set it in spec.config.",
      }),
    ),
    warning: Type.Optional(
      Type.String({
        maxLength: 1024,
        description: "Present if the spec keeps fewer records than the topic's source, or has more partitions.",
      }),
    ),
    advice: Type.Optional(
      Type.String({
        maxLength: 512,
        description:
          "Present if one failed broker would block the topic or take it offline, or if a prune by Argo CD would " +
          "delete it without a delay. Names the remedy.",
      }),
    ),
  },
  { description: "Observed state of the topic." },
);

const nameOf = (topic: string): string =>
  `(has(${topic}.spec.topicName) ? ${topic}.spec.topicName : self.metadata.name)`;

export const topicSchema = Type.Object(
  {
    apiVersion: Type.Literal(API_VERSION),
    kind: Type.Literal("Topic"),
    metadata: metadata(objectName("Name of the Topic.")),
    spec: specSchema,
    status: Type.Optional(statusSchema),
  },
  {
    additionalProperties: false,
    description: "A topic of a Cluster.",
    ...rules(
      {
        rule: `has(self.spec.topicName) || self.metadata.name.size() <= ${TOPIC_NAME_LENGTH_MAX}`,
        message:
          `must have a spec.topicName of at most ${TOPIC_NAME_LENGTH_MAX} characters, because metadata.name is ` +
          "too long for a topic",
        holds: ({ metadata: { name }, spec }: { metadata: { name: string }; spec: { topicName?: string } }) =>
          spec.topicName !== undefined || name.length <= TOPIC_NAME_LENGTH_MAX,
      },
      {
        rule: `${nameOf("self")} == ${nameOf("oldSelf")}`,
        message: "spec.topicName must not change: topics cannot be renamed; create a new Topic",
      },
      {
        // Hands off and on again: what is there counts then, which only status knows.
        rule:
          "!has(self.spec.partitions) || !has(self.status) || !has(self.status.partitions) || " +
          "self.spec.partitions >= self.status.partitions || " +
          "(has(oldSelf.spec.partitions) && self.spec.partitions == oldSelf.spec.partitions)",
        message:
          "spec.partitions must be at least status.partitions, the current number: removing partitions would " +
          "lose records",
      },
    ),
  },
);

export type Topic = Static<typeof topicSchema>;
export type TopicSpec = Static<typeof specSchema>;

/** The topic's name in Kafka. */
export const topicNameOf = (topic: Topic): string => topic.spec.topicName ?? topic.metadata.name;
