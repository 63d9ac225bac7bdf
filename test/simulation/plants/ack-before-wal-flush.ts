import { createRingFile as original } from "../../../broker/storage/wal/ring.ts";
import { withOverride } from "./with-override.ts";

export * from "../../../broker/storage/wal/ring.ts";

export const createRingFile: typeof original = async (...args) => {
  const file = await original(...args);
  return withOverride(file, { sync: async () => void file.sync().catch(() => {}) });
};
