import { type Check, flag, isObject, nullable, object, oneOf } from "#base/shape.ts";
import { operations, patternTypes, permissions, resourceTypes } from "#contract/acls.ts";
import { quotaEntityKey, quotaKeys, quotaTypes } from "#contract/quotas.ts";
import { aclsOf, addAcls, deleteAcl } from "../../../client/admin/acl-requests.ts";
import { alterQuotas, quotasOf } from "../../../client/admin/quota-requests.ts";
import { deleteCredentials, randomPassword, storePassword, usersOf } from "../../../client/admin/user-requests.ts";
import { kafkaErrorIn, nullIfDenied } from "../../../client/errors.ts";
import { PASSWORD_LENGTH_MAX } from "../../api/access.ts";
import type { InputOf } from "../../api/api.ts";
import { ProblemError } from "../../api/problem.ts";
import { explainDenial, needing } from "../authorization.ts";
import { change, query, type Route, type Viewer } from "../route.ts";
import { anyOf, listUpTo, protocolText, textUpTo } from "../input-checks.ts";

const noInput = object({});
const password: Check = (value) => value !== "" && textUpTo(PASSWORD_LENGTH_MAX)(value);

const aclOperation = oneOf(...Object.keys(operations));
const acl = object({
  resourceType: oneOf(...Object.keys(resourceTypes)),
  resourceName: protocolText,
  patternType: oneOf(...Object.keys(patternTypes)),
  principal: protocolText,
  host: protocolText,
  operation: aclOperation,
  permission: oneOf(...Object.keys(permissions)),
});

const neededAcl = anyOf(
  object({ operation: aclOperation, resource: oneOf("topic", "group", "transactional-id"), name: protocolText }),
  object({ operation: aclOperation, resource: oneOf("cluster") }),
);

/** An object that has some of `keys`, and no others. */
const someOf =
  (keys: readonly string[], element: Check): Check =>
  (value) =>
    isObject(value) && Object.entries(value).every(([key, one]) => keys.includes(key) && element(one));

const quotaChange = object({
  entity: someOf(quotaTypes, nullable(protocolText)),
  values: someOf(Object.keys(quotaKeys), nullable(Number.isFinite)),
});

const onCluster = <T>(viewer: Viewer, operation: string, requests: () => Promise<T>): Promise<T> =>
  needing(viewer, [{ operation, resource: "cluster" }], requests);

function nullWithoutAuthorizer(error: unknown): null {
  if (kafkaErrorIn(error)?.errorName === "SECURITY_DISABLED") return null;
  throw error;
}

/** Whether the change only removes quotas that do not exist. Brokers accept such a change. */
async function removesNothing({ admin }: Viewer, { entity, values }: InputOf<"access.changeQuotas">): Promise<boolean> {
  if (Object.values(values).some((value) => value !== null)) return false;
  const quotas = await quotasOf(admin).catch(nullIfDenied);
  const stored = quotas?.find((one) => quotaEntityKey(one.entity) === quotaEntityKey(entity))?.values ?? {};
  return quotas !== null && !Object.keys(values).some((key) => key in stored);
}

export const accessRoutes: readonly Route[] = [
  query("access.users", noInput, (_, { viewer }) => onCluster(viewer, "DESCRIBE", () => usersOf(viewer.admin))),

  query("access.acls", noInput, async (_, { viewer }) => ({
    acls: await onCluster(viewer, "DESCRIBE", () => aclsOf(viewer.admin)).catch(nullWithoutAuthorizer),
  })),

  query("access.explainDenial", neededAcl, (needed, { viewer }) =>
    explainDenial(viewer, needed).catch(nullWithoutAuthorizer),
  ),

  query("access.quotas", noInput, (_, { viewer }) =>
    onCluster(viewer, "DESCRIBE_CONFIGS", () => quotasOf(viewer.admin)),
  ),

  change(
    "access.setPassword",
    object({ user: protocolText, password: nullable(password), isNew: flag }),
    async ({ user, password: given, isNew }, { viewer }) => {
      const stored = given ?? randomPassword();
      // ALTER implies the DESCRIBE with which the user is looked up first.
      await onCluster(viewer, "ALTER", () => storePassword(viewer.admin, { user, password: stored, isNew }));
      return { generated: given === null ? stored : null };
    },
  ),

  change("access.deleteUser", object({ user: protocolText }), async ({ user }, { viewer }) => {
    await onCluster(viewer, "ALTER", () => deleteCredentials(viewer.admin, user));
    return null;
  }),

  change("access.addAcls", object({ acls: listUpTo(Object.keys(operations).length, acl) }), ({ acls }, { viewer }) =>
    onCluster(viewer, "ALTER", () => addAcls(viewer.admin, acls)),
  ),

  change("access.removeAcl", object({ acl }), async ({ acl: row }, { viewer }) => {
    if (await onCluster(viewer, "ALTER", () => deleteAcl(viewer.admin, row))) return null;
    throw new ProblemError({ kind: "not-found", message: "this ACL does not exist any more" });
  }),

  change("access.changeQuotas", quotaChange, async ({ entity, values }, { viewer }) => {
    const isMissing = await removesNothing(viewer, { entity, values });
    await onCluster(viewer, "ALTER_CONFIGS", () => alterQuotas(viewer.admin, { entity, values }));
    if (isMissing) throw new ProblemError({ kind: "not-found", message: "these quotas do not exist any more" });
    return null;
  }),
];
