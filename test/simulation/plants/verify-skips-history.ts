import { verifyPoint as original } from "../../../broker/backup/catalog/verify.ts";

export * from "../../../broker/backup/catalog/verify.ts";

export const verifyPoint: typeof original = (resolved, options) => {
  const partitions = resolved.point.partitions.map((entry) => ({ ...entry, history: null }));
  return original({ ...resolved, point: { ...resolved.point, partitions } }, options);
};
