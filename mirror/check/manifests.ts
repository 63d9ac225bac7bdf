import { Document, Scalar, visit } from "yaml";
import { printable, printableLines } from "#base/printable.ts";
import { brokerConfigKeys } from "#contract/config-keys.ts";
import { validateClusterConfig, validateTopicConfig } from "#contract/config-validation.ts";
import { API_VERSION, CLUSTER_NAME_LENGTH_MAX, CLUSTER_NAME_PATTERN } from "../../operator/resources/fields.ts";
import { topicSchema } from "../../operator/resources/topic.ts";
import { isThrottleKey, isTieringKey, isWeakFlush, WEAK_FLUSH_REASON } from "./findings.ts";
import { ManifestDraft, objectNames, problemOf } from "./manifest-draft.ts";
import type { Selection, Survey } from "./survey.ts";
import type { SurveyedTopic } from "./topic-survey.ts";
import { addUsers } from "./user-manifests.ts";

export interface ManifestOptions {
  readonly clusterName: string;
  readonly selection: Selection;
  readonly bootstrapServers: readonly string[];
  /** Whether the source was read with a client properties file. */
  readonly hasClientConfig: boolean;
  readonly registryUrl: string | null;
}

const MIN_ISR = "min.insync.replicas";
/** The operator derives these from the Cluster. */
const DERIVED_KEY = /^security\.|^(offsets|transaction|share)\..*\.(replication\.factor|min\.isr)$|^(http|schema)\./;
const GIB = 2 ** 30;
const VOLUME_GIB_MIN = 10;
/** Volumes are half full after the copy. */
const VOLUME_FACTOR = 2;

export const isClusterName = (name: string): boolean =>
  name.length <= CLUSTER_NAME_LENGTH_MAX && new RegExp(CLUSTER_NAME_PATTERN).test(name);

function topicConfigOf({ name, ownConfig, replicationFactor }: SurveyedTopic, omitted: string[]): object {
  const config: Record<string, string> = {};
  for (const [key, value] of Object.entries(ownConfig).sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (isThrottleKey(key)) continue;
    const problem = isTieringKey(key) ? "it needs spec.objectStore" : validateTopicConfig({ ...config, [key]: value });
    if (problem !== null) omitted.push(`${key} of topic ${name}: ${problem}`);
    else if (isWeakFlush(key, value)) omitted.push(`${key}=${value} of topic ${name}: ${WEAK_FLUSH_REASON}`);
    else if (key === MIN_ISR && Number(value) > replicationFactor) {
      omitted.push(`${key}=${value} of topic ${name}: it is lowered to the replication factor`);
      config[key] = `${replicationFactor}`;
    } else config[key] = value;
  }
  return Object.keys(config).length === 0 ? {} : { config };
}

function addTopics(draft: ManifestDraft, { topics, hiddenTopics }: Survey): void {
  const names = objectNames(topics.map(({ name }) => name));
  for (const name of hiddenTopics) draft.omitted.push(`topic ${name}: the user may not describe it`);
  for (const topic of topics) {
    const name = names.get(topic.name)!;
    const manifest = draft.resource("Topic", name, {
      ...(name !== topic.name && { topicName: topic.name }),
      partitions: topic.partitionCount,
      replicationFactor: topic.replicationFactor,
      ...topicConfigOf(topic, draft.omitted),
    });
    const problem = topic.config === null ? "the user may not read its settings" : problemOf(topicSchema, manifest);
    if (problem === null) draft.resources.push(manifest);
    else draft.omitted.push(`topic ${topic.name}: ${problem}`);
  }
}

function clusterConfigOf({ brokerConfig }: Survey, omitted: string[]): object {
  const config: Record<string, string> = {};
  const others: string[] = [];
  for (const [key, value] of Object.entries(brokerConfig ?? {})) {
    // Kafka 4 reports its default as a dynamic setting, which must not lower the default that the operator derives.
    if (key === MIN_ISR && value === "1") continue;
    const isPortable = brokerConfigKeys.has(key) && !DERIVED_KEY.test(key) && !isThrottleKey(key) && !isTieringKey(key);
    const problem = isPortable ? validateClusterConfig({ ...config, [key]: value }) : null;
    if (!isPortable) others.push(key);
    else if (isWeakFlush(key, value)) omitted.push(`broker setting ${key}=${value}: ${WEAK_FLUSH_REASON}`);
    else if (problem === null) config[key] = value;
    else omitted.push(`broker setting ${key}: ${problem}`);
  }
  if (others.length > 0) omitted.push(`broker settings that Tidemark lacks or derives: ${others.join(", ")}`);
  return Object.keys(config).length === 0 ? {} : { config };
}

function mirrorOf(options: ManifestOptions, omitted: string[]): object {
  const { clusterName, selection, bootstrapServers, hasClientConfig, registryUrl } = options;
  const secretName = `${clusterName}-source`;
  if (hasClientConfig) omitted.push(`the source's credentials: create the Secret ${secretName} with client.properties`);
  if (registryUrl !== null) omitted.push("the source registry's credentials and CA, if it needs them");
  return {
    source: { bootstrapServers, ...(hasClientConfig && { secretName }) },
    topics: selection.topics,
    groups: selection.groups,
    ...(selection.copiesAcls && { acls: true }),
    ...(registryUrl !== null && { schemaRegistry: { url: registryUrl } }),
  };
}

function clusterOf(survey: Survey, options: ManifestOptions, omitted: string[]): object {
  const { topics, acls, users, usesIam } = survey;
  const replicas = topics.reduce((most, topic) => Math.max(most, topic.replicationFactor), survey.brokerCount);
  const totalBytes = topics.reduce((sum, topic) => sum + (topic.sizeBytes ?? 0) * topic.replicationFactor, 0);
  const sizeGib = Math.max(VOLUME_GIB_MIN, Math.ceil((VOLUME_FACTOR * totalBytes) / replicas / GIB));
  if (topics.some(({ sizeBytes }) => sizeBytes === null)) omitted.push("the size of some topics: check storage.size");
  // A source that hides its ACLs has an authorizer.
  const isSecure = usesIam || acls !== "disabled" || (users?.length ?? 0) > 0 || options.selection.copiesAcls;
  if (usesIam) {
    omitted.push("IAM identities and policies: add a User with access for each application");
    omitted.push("the mirror's IAM role: set mirror.serviceAccountAnnotations, or use EKS Pod Identity");
  } else if (isSecure && acls === "disabled")
    omitted.push("permissions: the source has no ACLs; add access to each User");
  if (!isSecure)
    omitted.push("security: the default is Secure; add Users, or set security: Open to admit every client");
  omitted.push("listeners, racks and the pods' resources: the Cluster has the defaults");
  const spec = {
    replicas,
    storage: { size: `${sizeGib}Gi`, deletionPolicy: "Retain" },
    ...(isSecure && { security: "Secure" }),
    ...(options.registryUrl !== null && { http: { schemaRegistry: {} } }),
    ...clusterConfigOf(survey, omitted),
    mirror: mirrorOf(options, omitted),
  };
  return { apiVersion: API_VERSION, kind: "Cluster", metadata: { name: options.clusterName }, spec };
}

/** Words that YAML 1.1, which kubectl reads, takes for booleans or null. */
const KEYWORD = /^(y|n|yes|no|on|off|true|false|null)$/i;

/** Every text that is not a plain word is quoted, so that no parser reads it as anything else. */
function yamlOf(resource: object): string {
  const document = new Document(resource, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_, node): void {
      const { value } = node;
      if (typeof value !== "string" || (/^[a-z][\w./-]*$/i.test(value) && !KEYWORD.test(value))) return;
      node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return printableLines(document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }));
}

/** A Cluster that mirrors the source, with its Topics and Users. A leading comment lists what is omitted. */
export function manifestsOf(survey: Survey, options: ManifestOptions): string {
  const draft = new ManifestDraft(options.clusterName);
  const { resources, omitted } = draft;
  for (const { subject } of survey.unread) omitted.push(`${subject}: they could not be read`);
  resources.push(clusterOf(survey, options, omitted));
  addTopics(draft, survey);
  addUsers(draft, survey);
  const comments = ["Omitted:", ...omitted.map((line) => `- ${line}`)].map((line) => `# ${printable(line)}\n`);
  return comments.join("") + resources.map(yamlOf).join("---\n");
}
