import { readTiers as original } from "../../../broker/storage/remote/tiers-file.ts";

export * from "../../../broker/storage/remote/tiers-file.ts";

export const readTiers: typeof original = async (folder) => {
  const tiers = await original(folder);
  return tiers && { ...tiers, logStart: tiers.localStart };
};
