import { inWords, resourceText } from "#contract/acl-text.ts";
import { type AclRow, EVERY_HOST } from "#contract/acls.ts";
import { principalLabel } from "../../../api/principals.ts";

export const asLabel = (constant: string): string => constant[0] + inWords(constant).slice(1);

/** "alice: allow read on topic orders". */
export const aclText = (acl: AclRow): string =>
  `${principalLabel(acl.principal)}: ${inWords(acl.permission)} ${inWords(acl.operation)} on ${resourceText(acl)}` +
  (acl.host === EVERY_HOST ? "" : ` from ${acl.host}`);
