import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { AclRow } from "#contract/acls.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { describeDelegationToken } from "#protocol/apis/41-describe-delegation-token.ts";
import { listConfigResources } from "#protocol/apis/74-list-config-resources.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { aclsOf } from "../../client/admin/acl-requests.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { configsOf } from "../../client/admin/config-requests.ts";
import { quotasOf } from "../../client/admin/quota-requests.ts";
import { usersOf } from "../../client/admin/user-requests.ts";
import { denialIn, kafkaErrorIn, throwIfError } from "../../client/errors.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { OWN_GROUPS } from "../groups/compare.ts";
import type { MirrorSettings } from "../settings.ts";
import { type Attempt, nonDefaultSettings, surveyTopics, type TopicSurvey } from "./topic-survey.ts";

/*
 * Reads a cluster without changing it. It sends no FindCoordinator, which would create an internal topic, and no
 * Metadata request that allows the creation of topics.
 */

export type Selection = Pick<MirrorSettings, "topics" | "groups" | "copiesAcls">;

export interface SurveyedGroup {
  readonly id: string;
  /** classic, consumer, share or streams. */
  readonly type: string;
  readonly isDenied: boolean;
}

/** A part of the source that could not be read. */
export interface Unread {
  readonly subject: string;
  /** The permission that the user lacks; null after any other failure. */
  readonly permission: string | null;
  readonly error: string;
}

/** What the source has. A null part is listed in `unread`. */
export interface Survey extends TopicSurvey {
  readonly groups: readonly SurveyedGroup[] | null;
  /** The groups of Kafka Connect's workers, selected or not. */
  readonly connectGroups: readonly string[];
  /** The settings of one broker that are not defaults. Secrets have an empty value. */
  readonly brokerConfig: ConfigMap | null;
  /** `disabled` if the source has no authorizer. */
  readonly acls: readonly AclRow[] | "disabled" | null;
  /** Whether the source was read with an IAM identity, to which Kafka's ACLs do not apply. */
  readonly usesIam: boolean;
  /** The users with a SCRAM password. */
  readonly users: readonly string[] | null;
  readonly quotas: readonly QuotaRow[] | null;
  readonly delegationTokenCount: number | null;
  readonly configuredGroups: readonly string[] | null;
  readonly telemetrySubscriptions: readonly string[] | null;
  /** Also null if no registry was named. */
  readonly subjectCount: number | null;
  /** The registry's global level. Also null if no registry was named. */
  readonly compatibilityLevel: string | null;
  readonly unread: readonly Unread[];
}

export const SUBJECTS = { acls: "ACLs", groups: "groups", schemas: "schemas" } as const;

async function groupsOf(
  source: AdminClient,
  patterns: readonly string[],
): Promise<Pick<Survey, "groups" | "connectGroups">> {
  const workers = new Set<string>();
  const found = new Map<string, SurveyedGroup>();
  const { brokers } = await source.cluster([]);
  for (const broker of brokers.values()) {
    const listed = await source.call((kafka) =>
      kafka.request(listGroups, { statesFilter: [], typesFilter: [] }, broker),
    );
    for (const { groupId, protocolType } of listed.groups) if (protocolType === "connect") workers.add(groupId);
    const selected = listed.groups.filter(({ groupId }) => matchesAny([...patterns, OWN_GROUPS], groupId));
    if (selected.length === 0) continue;
    // A user with Describe on the cluster sees the names of groups whose offsets it cannot read.
    const request = { groups: selected.map(({ groupId }) => groupId), includeAuthorizedOperations: false };
    const { groups } = await source.call((kafka) => kafka.send(broker, describeGroups, request));
    const codes = new Map(groups.map(({ groupId, errorCode }) => [groupId, errorCode]));
    for (const { groupId: id, groupType } of selected) {
      const isDenied = codes.get(id) === kafkaErrors.GROUP_AUTHORIZATION_FAILED;
      found.set(id, { id, type: groupType.toLowerCase() || "classic", isDenied });
    }
  }
  return { groups: [...found.values()].sort((a, b) => (a.id < b.id ? -1 : 1)), connectGroups: [...workers].sort() };
}

const aclsOrDisabled = (source: AdminClient): Promise<AclRow[] | "disabled"> =>
  aclsOf(source).catch((error: unknown) => {
    if (kafkaErrorIn(error)?.errorName === "SECURITY_DISABLED") return "disabled" as const;
    throw error;
  });

/** Brokers show tokens only to authenticated clients; the broker's settings reveal the feature to others. */
const NO_TOKENS: readonly number[] = [
  kafkaErrors.DELEGATION_TOKEN_AUTH_DISABLED,
  kafkaErrors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
];

async function tokenCountOf(source: AdminClient): Promise<number> {
  const response = await source.requestUnchecked(describeDelegationToken, { owners: null });
  return NO_TOKENS.includes(response.errorCode) ? 0 : source.call(async () => throwIfError(response).tokens.length);
}

/** Brokers before Kafka 4.1 list only telemetry subscriptions, and those before 3.7 nothing. */
export async function configResourcesOf(source: AdminClient): Promise<Map<number, string[]>> {
  if (!(await source.call(async (kafka) => kafka.isAdvertised(listConfigResources)))) return new Map();
  const { configResources } = await source.request(listConfigResources, (version) => ({
    resourceTypes: version === 0 ? [] : [resourceTypes.group, resourceTypes.clientMetrics],
  }));
  const byType = Map.groupBy(configResources, ({ resourceType }) => resourceType);
  return new Map([...byType].map(([type, all]) => [type, all.map(({ resourceName }) => resourceName).sort()]));
}

interface SurveyOptions {
  readonly selection: Selection;
  readonly registry: RegistryApi | null;
  readonly clock: Clock;
  readonly usesIam?: boolean;
}

/** @throws TidemarkError only if the source does not list its topics. */
export async function surveyOf(
  source: AdminClient,
  { selection, registry, clock, usesIam = false }: SurveyOptions,
): Promise<Survey> {
  const unread: Unread[] = [];
  const attempt: Attempt = (subject, permission, read) =>
    read().catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      unread.push({ subject, permission: denialIn(error) === null ? null : permission, error: error.message });
      return null;
    });
  const [describe, describeConfigs] = ["Describe on the cluster", "DescribeConfigs on the cluster"];
  const [brokerId] = (await source.cluster([])).brokers.keys();
  const brokerConfig = await attempt("broker settings", describeConfigs, async () =>
    nonDefaultSettings(await configsOf(source, { kind: "broker", name: `${brokerId}` })),
  );
  const topics = await surveyTopics(source, { patterns: selection.topics, brokerConfig, attempt, clock });
  const resources = await attempt("group settings and telemetry", describeConfigs, () => configResourcesOf(source));
  const configured = (type: number): string[] | null => resources && (resources.get(type) ?? []);
  const groups = await attempt(SUBJECTS.groups, describe, () => groupsOf(source, selection.groups));
  return {
    ...topics,
    brokerConfig,
    ...(groups ?? { groups: null, connectGroups: [] }),
    acls: await attempt(SUBJECTS.acls, describe, () => aclsOrDisabled(source)),
    usesIam,
    users: await attempt("users", describe, async () => (await usersOf(source)).map(({ user }) => user)),
    quotas: await attempt("quotas", describeConfigs, () => quotasOf(source)),
    delegationTokenCount: await attempt("delegation tokens", describe, () => tokenCountOf(source)),
    configuredGroups: configured(resourceTypes.group)?.filter((id) => matchesAny(selection.groups, id)) ?? null,
    telemetrySubscriptions: configured(resourceTypes.clientMetrics),
    subjectCount: registry && (await attempt(SUBJECTS.schemas, "", async () => (await registry.subjects()).length)),
    compatibilityLevel: registry && (await attempt("the compatibility level", "", () => registry.effectiveLevel(null))),
    unread,
  };
}
