/* Finds the topics whose records a change of configs endangers, for the commands and the console. */
import { isTidemarkError } from "#base/errors.ts";
import type { ConfigResource } from "#contract/admin-calls.ts";
import { configSources } from "#contract/config-description.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import {
  decidesRetention,
  type DeletionRisk,
  deletionRisks,
  PROTECTING_KEYS,
  retainsLess,
} from "#contract/record-deletion-risk.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import type { AdminClient, ClusterView } from "./admin-client.ts";
import { changedValues } from "./changed-values.ts";
import { alterConfigs, type ConfigChanges, type ConfigEntry, configsOf, configsOfTopics } from "./config-requests.ts";
import { knownOffsets, unknownOffsetLines } from "./known-offsets.ts";

export interface EndangeredTopic {
  readonly topic: string;
  readonly risks: readonly DeletionRisk[];
}

/** A change is safe only if no topic is endangered and nothing is unknown. */
export interface DeletionCheck {
  /** The topics that have records, or may have some. */
  readonly endangered: readonly EndangeredTopic[];
  /** Why the check is incomplete; null if it is complete. */
  readonly unknown: string | null;
}

const SAFE: DeletionCheck = { endangered: [], unknown: null };

/**
 * Changes nothing. Sends no request unless a changed key decides which records are retained.
 * @throws TidemarkError if the brokers would reject the change, so the user is not asked to confirm an invalid one.
 */
export async function checkDeletion(
  client: AdminClient,
  resource: ConfigResource,
  changes: ConfigChanges,
): Promise<DeletionCheck> {
  if (resource.kind === "group" || !changes.some(([key]) => decidesRetention(key))) return SAFE;
  await alterConfigs(client, resource, changes, { validateOnly: true });
  const check = resource.kind === "topic" ? checkTopic : checkDefaults;
  return orUnknown(check(client, resource, changes), []);
}

/** A failed lookup proves nothing, so the topics that were `endangered` before it stay endangered. */
async function orUnknown(
  check: Promise<DeletionCheck>,
  endangered: readonly EndangeredTopic[],
): Promise<DeletionCheck> {
  try {
    return await check;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return { endangered, unknown: error.message };
  }
}

async function checkTopic(
  client: AdminClient,
  resource: ConfigResource,
  changes: ConfigChanges,
): Promise<DeletionCheck> {
  const entries = await configsOf(client, resource, { isDetailed: true });
  const risks = deletionRisks(changedValues(entries, { changes, source: configSources.topic }));
  const candidates = [{ topic: resource.name, risks }];
  return risks.length === 0 ? SAFE : orUnknown(withoutEmptyTopics(client, candidates), candidates);
}

const overridesIn = (entries: readonly ConfigEntry[]): ConfigMap =>
  Object.fromEntries(
    entries.flatMap(({ name, value, configSource }) =>
      configSource === configSources.topic && value !== null ? [[name, value]] : [],
    ),
  );

/** Of every live broker if `name` is "": their defaults can differ, for example during a rolling restart. */
async function configsOfBrokers(client: AdminClient, name: string): Promise<ConfigEntry[][]> {
  const ids = name === "" ? [...(await client.cluster([])).brokers.keys()].map(String) : [name];
  return Promise.all(ids.map((id) => configsOf(client, { kind: "broker", name: id }, { isDetailed: true })));
}

async function checkDefaults(
  client: AdminClient,
  { name }: ConfigResource,
  changes: ConfigChanges,
): Promise<DeletionCheck> {
  const source = name === "" ? configSources.dynamicDefaultBroker : configSources.dynamicBroker;
  const described = await client.whileLeadersMove(() => configsOfBrokers(client, name));
  const ofBrokers = described.map((entries) => changedValues(entries, { changes, source }));
  const lowered = ofBrokers.filter((change) => PROTECTING_KEYS.some((key) => retainsLess(key, change)));
  if (lowered.length === 0) return SAFE;
  const distinct = [...new Map(lowered.map((change) => [JSON.stringify(change), change])).values()];

  const topics = [...(await client.cluster(null)).topics.keys()].sort();
  const configs = await configsOfTopics(client, { topics, keys: PROTECTING_KEYS });
  const candidates = [...configs].flatMap(([topic, entries]) => {
    const own = overridesIn(entries);
    const risks = distinct.flatMap(({ before, after }) =>
      deletionRisks({ before: { ...before, ...own }, after: { ...after, ...own } }),
    );
    return risks.length === 0 ? [] : [{ topic, risks }];
  });
  const visible = await orUnknown(withoutEmptyTopics(client, candidates), candidates);
  const hidden = await orUnknown(checkHiddenTopics(client, new Set(topics)), []);
  return { endangered: visible.endangered, unknown: visible.unknown ?? hidden.unknown };
}

/** Metadata silently omits the topics that the client may not describe. DescribeLogDirs lists them. */
async function checkHiddenTopics(client: AdminClient, visible: ReadonlySet<string>): Promise<DeletionCheck> {
  const responses = await client.requestFromAll(describeLogDirs, { topics: null });
  const stored = [...responses.values()].flatMap(({ results }) => results.flatMap(({ topics }) => topics));
  if (stored.every(({ name }) => visible.has(name))) return SAFE;
  return { endangered: [], unknown: "the cluster has topics that you may not describe" };
}

async function withoutEmptyTopics(client: AdminClient, candidates: readonly EndangeredTopic[]): Promise<DeletionCheck> {
  if (candidates.length === 0) return SAFE;
  const { topics } = await client.cluster(candidates.map(({ topic }) => topic));
  const places = [...topics].flatMap(([topic, rows]) => rows.map(({ partition }) => ({ topic, partition })));
  const offsets = [...(await knownOffsets(client, places)).values()];
  const byTopic = Map.groupBy(offsets, ({ topic }) => topic);
  const isEmpty = (topic: string): boolean =>
    byTopic.get(topic)?.every(({ beginning, end }) => end !== null && beginning === end) === true;
  const stalled = await topicsBelowMinIsr(client, new Map([...topics].filter(([topic]) => isEmpty(topic))));
  const doubts = stalled.map((topic) => `topic ${topic} is below min ISR, and may have uncommitted records`);
  return {
    endangered: candidates.filter(({ topic }) => !isEmpty(topic) || stalled.includes(topic)),
    unknown: unknownOffsetLines(offsets)[0] ?? doubts[0] ?? null,
  };
}

/** Their leaders accept records with `acks=1`, which the end offset omits until the ISR has grown again. */
async function topicsBelowMinIsr(client: AdminClient, topics: ClusterView["topics"]): Promise<string[]> {
  const leastIsrOf = (topic: string): number =>
    topics.get(topic)!.reduce((least, { isr, replicas }) => {
      return isr.length < replicas.length ? Math.min(least, isr.length) : least;
    }, Infinity);
  const shrunk = [...topics.keys()].filter((topic) => leastIsrOf(topic) < Infinity);
  const configs = await configsOfTopics(client, { topics: shrunk, keys: [MIN_ISR_KEY] });
  return shrunk.filter((topic) => leastIsrOf(topic) < Number(configs.get(topic)?.[0]?.value ?? Infinity));
}
