import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { isObject } from "#base/shape.ts";
import { API_VERSION } from "../../operator/resources/fields.ts";
import { type AllConfigRules, type Resources, readResources } from "../../operator/resources/read.ts";
import { type Topic, topicNameOf } from "../../operator/resources/topic.ts";
import type { TestSettings } from "../local/test-cluster-messages.ts";
import type { LocalOptions } from "./local-options.ts";

const NAME = "option";

/** Validates an option as the spec of a resource. An error names the option's `path` instead of a file. */
function readOption(path: string, resource: { kind: string; spec: object }, rules: AllConfigRules): Resources {
  const text = JSON.stringify({ apiVersion: API_VERSION, metadata: { name: NAME }, ...resource });
  try {
    return readResources([{ name: NAME, text }], rules, "Open", { impliesCluster: true });
  } catch (cause) {
    if (!isTidemarkError(cause)) throw cause;
    throw new TidemarkError("BAD_INPUT", `${path}${cause.message.replace(/^.*?\): spec\./, "")}`, { cause });
  }
}

function readTopics(topics: unknown, rules: AllConfigRules): Topic[] {
  if (!isObject(topics) || Array.isArray(topics) || !Object.values(topics).every(isObject)) {
    throw new TidemarkError("BAD_INPUT", "topics must map names to options, such as { orders: { partitions: 3 } }");
  }
  return Object.entries(topics).flatMap(([topicName, options]) => {
    const spec = { ...(options as object), topicName, clusterRef: { name: NAME } };
    return readOption(`topics.${topicName}.`, { kind: "Topic", spec }, rules).topics;
  });
}

/**
 * Adds the options `topics` and `config` of `startCluster` to the resources of its file. The options take precedence.
 * @throws TidemarkError BAD_INPUT
 */
export function withTestSettings(
  inFile: Resources | null,
  { topics = {}, config = {} }: TestSettings,
  rules: AllConfigRules,
): Pick<LocalOptions, "resources" | "config"> {
  // The size is a placeholder: the start checks the configs against the real number of brokers.
  const { cluster } = readOption("", { kind: "Cluster", spec: { replicas: 100, config } }, rules);
  const allTopics = [...(inFile?.topics ?? []), ...readTopics(topics, rules)];
  const byName = new Map(allTopics.map((topic) => [topicNameOf(topic), topic]));
  const others = inFile ?? { cluster: null, users: [], schemas: [], withoutEffect: [], passedOver: [] };
  return { resources: { ...others, topics: [...byName.values()] }, config: cluster?.spec.config ?? {} };
}
