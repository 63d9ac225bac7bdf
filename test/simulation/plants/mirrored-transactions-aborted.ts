import { composeTransactions as original } from "../../../broker/context/compose-transactions.ts";
import { withOverride } from "./with-override.ts";

export * from "../../../broker/context/compose-transactions.ts";

export const composeTransactions: typeof original = (parts, others) => {
  const topics = () => Array.from(parts.image.topics(), ({ mirror: _, ...topic }) => topic);
  return original({ ...parts, image: withOverride(parts.image, { topics }) }, others);
};
