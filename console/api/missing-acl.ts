import { type NeededAcl, neededText } from "#contract/denial-advice.ts";
import type { Problem } from "./problem.ts";

/** Names what the user may not do. The browser requests the cause and the remedy when it shows the problem. */
export const missingAcl = (acl: NeededAcl, { principal }: { readonly principal: string }): Problem => ({
  kind: "denied",
  message: `${principal} is not authorized for ${neededText(acl)}`,
  acl,
});
