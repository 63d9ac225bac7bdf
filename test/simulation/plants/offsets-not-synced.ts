import type * as original from "../../../controller/machine/syncing/state-topics.ts";

export * from "../../../controller/machine/syncing/state-topics.ts";

export const revisedStateTopics: typeof original.revisedStateTopics = () => [];
