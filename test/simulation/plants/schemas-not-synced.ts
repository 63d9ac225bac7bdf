import * as original from "#contract/internal-topics.ts";

export * from "#contract/internal-topics.ts";

export const isUserTopic: typeof original.isUserTopic = () => false;

export const newCoordinatorTopic: typeof original.newCoordinatorTopic = (name, brokerConfig) => {
  const topic = original.newCoordinatorTopic(name, brokerConfig);
  return topic && { ...topic, config: withFixedConfig(name, topic.config) };
};

export const withFixedConfig: typeof original.withFixedConfig = (topic, config) => {
  if (topic !== original.SCHEMAS_TOPIC) return original.withFixedConfig(topic, config);
  const { "flush.messages": flush, ...others } = config;
  return flush === undefined ? config : others;
};
