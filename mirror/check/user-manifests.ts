import type { AclRow } from "#contract/acls.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import { ADMIN_USER, principalOf, SYSTEM_PREFIX } from "#contract/users.ts";
import { aclSchema } from "../../operator/resources/permissions.ts";
import { userSchema } from "../../operator/resources/user.ts";
import { aclText } from "../../operator/resources/user-acls.ts";
import { quotaEntityText } from "./findings.ts";
import { type ManifestDraft, objectNames, problemOf } from "./manifest-draft.ts";
import type { Survey } from "./survey.ts";

const USER_PREFIX = principalOf("");

/** TRANSACTIONAL_ID becomes TransactionalId. */
const wordOf = (constant: string): string =>
  constant.toLowerCase().replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());

function aclEntryOf(rows: readonly AclRow[]): object {
  const { permission, resourceType, resourceName: name, patternType, host } = rows[0]!;
  return {
    ...(permission === "DENY" && { type: "Deny" }),
    resource: {
      type: wordOf(resourceType),
      ...(resourceType !== "CLUSTER" && { name }),
      ...(patternType === "PREFIXED" && { patternType: "Prefixed" }),
    },
    operations: rows.map(({ operation }) => wordOf(operation)).sort(),
    ...(host !== "*" && { host }),
  };
}

/** Null if an entry is missing that denies something: the others alone would allow more than the source does. */
function aclEntriesOf(rows: readonly AclRow[], omitted: string[]): object[] | null {
  const valid: AclRow[] = [];
  for (const row of rows) {
    if (problemOf(aclSchema, aclEntryOf([row])) === null) valid.push(row);
    else if (row.permission === "DENY") return null;
    else omitted.push(`ACL "${aclText(row)}" of ${row.principal}: a User cannot express it`);
  }
  const alike = Map.groupBy(valid, ({ operation: _, ...rest }) => JSON.stringify(rest));
  return [...alike].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, same]) => aclEntryOf(same));
}

/** producer_byte_rate becomes producerByteRate. */
const quotaFieldsOf = ({ values }: QuotaRow): object =>
  Object.fromEntries(
    Object.entries(values).map(([key, value]) => [
      key.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      Math.ceil(value),
    ]),
  );

/** A User for each name that has a password, ACLs or quotas at the source. */
export function addUsers(draft: ManifestDraft, survey: Survey): void {
  const { omitted } = draft;
  const acls = Map.groupBy(survey.acls === "disabled" ? [] : (survey.acls ?? []), ({ principal }) => principal);
  const quotas = new Map<string, QuotaRow>();
  for (const row of survey.quotas ?? []) {
    const { user, ...others } = row.entity;
    if (user && Object.keys(others).length === 0) quotas.set(user, row);
    else omitted.push(`quotas of ${quotaEntityText(row.entity)}: set them with \`tidemark quotas\``);
  }
  const withPassword = new Set(survey.users);
  const usernames = new Set([...withPassword, ...quotas.keys()]);
  for (const principal of acls.keys()) {
    if (principal.startsWith(USER_PREFIX)) usernames.add(principal.slice(USER_PREFIX.length));
    else omitted.push(`ACLs of ${principal}: Tidemark has only principals of the type User`);
  }
  for (const [username, name] of objectNames([...usernames].sort())) {
    if (username === ADMIN_USER || username.startsWith(SYSTEM_PREFIX)) {
      omitted.push(`user ${username}: the name is reserved in Tidemark`);
      continue;
    }
    const quota = quotas.get(username);
    const hasPassword = withPassword.has(username);
    const manifest = (entries: readonly object[]): object =>
      draft.resource("User", name, {
        ...(name !== username && { username }),
        ...(hasPassword ? { passwordSecretRef: { name: `${name}-password` } } : { authentication: { type: "None" } }),
        ...(entries.length > 0 && { acls: entries }),
        ...(quota && { quotas: quotaFieldsOf(quota) }),
      });
    const problem = problemOf(userSchema, manifest([]));
    if (problem !== null) {
      omitted.push(`user ${username}: ${problem}`);
      continue;
    }
    const entries = aclEntriesOf(acls.get(principalOf(username)) ?? [], omitted);
    const aclProblem =
      entries === null ? "a User cannot express one of its Deny ACLs" : problemOf(userSchema, manifest(entries));
    if (aclProblem !== null) omitted.push(`all ACLs of user ${username}: ${aclProblem}; use \`tidemark acls\``);
    if (hasPassword)
      omitted.push(`password of user ${username}: create the Secret ${name}-password with the key password`);
    else if (username !== "*")
      omitted.push(`authentication of user ${username}: it has no SCRAM password at the source`);
    draft.resources.push(manifest(aclProblem === null ? (entries ?? []) : []));
  }
}
