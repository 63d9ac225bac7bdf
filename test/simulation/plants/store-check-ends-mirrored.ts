import { checkStore as original } from "../../../broker/tiering/upload/store-check.ts";
import { withOverride } from "./with-override.ts";

export * from "../../../broker/tiering/upload/store-check.ts";

export const checkStore: typeof original = (term, parts) =>
  original(withOverride(term, { replica: withOverride(term.replica, { mirror: null }) }), parts);
