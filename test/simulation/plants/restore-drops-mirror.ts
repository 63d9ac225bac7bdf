import { restoredTopic as original } from "../../../controller/machine/backup/restored-topic.ts";

export * from "../../../controller/machine/backup/restored-topic.ts";

export const restoredTopic: typeof original = (state, wanted) => {
  const { mirror: _, ...topic } = wanted.topic;
  return original(state, { ...wanted, topic });
};
