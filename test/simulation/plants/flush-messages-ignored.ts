import { effectiveTopicConfig as original } from "#contract/config-values.ts";

export * from "#contract/config-values.ts";

export const effectiveTopicConfig: typeof original = (...args) => ({
  ...original(...args),
  flushMessages: Number.MAX_SAFE_INTEGER,
});
