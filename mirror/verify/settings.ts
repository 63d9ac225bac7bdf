import { canonicalTopicConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { FLUSH_MESSAGES_KEY, syncsEachRecord } from "#contract/record-protection.ts";
import { configsByTopic, settingsOf } from "../check/topic-survey.ts";
import { targetStatus } from "../metadata/clusters.ts";
import { copiedConfigOf, omitsSettings } from "../metadata/topic-plan.ts";
import { type Difference, different, documented, pending, unverified } from "./differences.ts";
import type { Both } from "./log.ts";
import type { TopicPair } from "./topic-match.ts";
import { settled, type Verification } from "./verification.ts";

/** The effective settings of the topics that both clusters describe, by name. */
export type TopicConfigs = ReadonlyMap<string, Both<ConfigMap>>;

export async function readConfigs(
  { source, target }: Verification,
  pairs: readonly TopicPair[],
): Promise<TopicConfigs> {
  const names = pairs.map((pair) => pair.source.name);
  const [originals, copies] = await Promise.all([configsByTopic(source, names), configsByTopic(target, names)]);
  return new Map(
    names.flatMap((name) => {
      const [original, copy] = [originals.get(name), copies.get(name)];
      return original && copy ? [[name, { source: settingsOf(original), target: settingsOf(copy) }] as const] : [];
    }),
  );
}

/** A copy that can lose acknowledged records, unlike its source, fails the verification even with a local value. */
export function syncDifferences(topic: TopicPair["target"], configs: Both<ConfigMap>): Difference[] {
  if (!syncsEachRecord(configs.source) || syncsEachRecord(configs.target)) return [];
  const { name, mirror, flushMessages } = topic;
  const subject = { kind: "setting", name } as const;
  const message = `${FLUSH_MESSAGES_KEY} is 1 in the source, and ${configs.target[FLUSH_MESSAGES_KEY]} in the target`;
  const unsynced = (cause: string): Difference[] => [
    different(subject, "SettingDiffers", { message, remedy: `${cause}; set ${FLUSH_MESSAGES_KEY}=1 in the target` }),
  ];
  if (mirror === null) return unsynced("settings are not copied after the promotion");
  if (flushMessages === undefined) return unsynced("a controller or broker before 0.8.0 cannot copy this setting");
  if (flushMessages !== "") return unsynced("the topic's own value takes precedence");
  const remedy = "check with `tidemark mirror status` that a mirror of 0.8.0 or later selects it, or raise --timeout";
  return [{ ...different(subject, "SettingDiffers", { message, remedy }), isPending: mirror.failure === undefined }];
}

function differencesOf(topic: TopicPair["target"], configs: Both<ConfigMap>): Difference[] {
  const { name, mirror, copiedConfig } = topic;
  const subject = { kind: "setting", name } as const;
  const { config, problems } = copiedConfigOf(configs.source, copiedConfig);
  const values = Object.entries(config).flatMap(([key, wanted]) => {
    const actual = canonicalTopicConfig({ [key]: configs.target[key] ?? "" })[key];
    if (actual === wanted) return [];
    const message = `${key} is ${wanted} in the source, and ${actual} in the target`;
    const copied = copiedConfig[key];
    const isLocal = copied === wanted || (mirror === null && copied !== undefined && actual !== copied);
    if (isLocal) return documented(subject, "LocalSetting", message);
    const remedy = "settings are not copied after the promotion; set the value in the target";
    if (mirror === null) return different(subject, "SettingDiffers", { message, remedy });
    return { ...pending(subject, "SettingDiffers", message), isPending: mirror.failure === undefined };
  });
  const substitutes = problems.map((problem) => documented(subject, "SubstitutedSetting", problem));
  return [...values, ...syncDifferences(topic, configs), ...substitutes];
}

export const settingDifferences = (verification: Verification, pairs: readonly TopicPair[]): Promise<Difference[]> =>
  settled(verification, async () => {
    // In this order, a value that is copied in between is not taken for a local one.
    const rows = new Map((await targetStatus(verification.target)).topics.map((row) => [row.topicId, row]));
    const configs = await readConfigs(verification, pairs);
    if (configs.values().some(({ source }) => omitsSettings(source))) {
      verification.notCompared.add("settings that the source does not report");
    }
    return pairs.flatMap(({ target }) => {
      const both = configs.get(target.name);
      if (both !== undefined) return differencesOf(rows.get(target.topicId) ?? target, both);
      const subject = { kind: "setting", name: target.name } as const;
      return unverified(subject, "the settings cannot be read", "grant DescribeConfigs on the topic in both clusters");
    });
  });
