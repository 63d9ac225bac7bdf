import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { aclOptions } from "#contract/access-options.ts";
import { type AclRow, CLUSTER_NAME, operations, type PatternType, type ResourceType } from "#contract/acls.ts";
import { principalIn, spelled, userNameOf } from "#contract/matchable.ts";
import { ADMIN_PRINCIPAL, isGroupPrincipal, principalOf } from "#contract/users.ts";
import { warnIfMisspelt } from "../client/misspellings.ts";
import { withAdmin } from "../client/with-admin.ts";
import { aclsOf, addAcls, deleteAcl } from "../../client/admin/acl-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { endWithReader, warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { expectMatchable } from "./matchable.ts";

interface AclOptions extends ClientOptions {
  readonly output: Output;
  readonly topic?: string;
  readonly group?: string;
  readonly transactionalId?: string;
  readonly onCluster?: boolean;
  readonly prefix?: boolean;
  readonly host: string;
  readonly deny?: boolean;
  readonly literal?: boolean;
}

/** The one resource that the options name. @throws TidemarkError BAD_INPUT */
function resourceIn(options: AclOptions): { type: ResourceType; name: string; patternType: PatternType } {
  const { topic, group, transactionalId, onCluster, prefix = false } = options;
  const named: readonly (readonly [ResourceType, string | undefined])[] = [
    ["TOPIC", topic],
    ["GROUP", group],
    ["TRANSACTIONAL_ID", transactionalId],
    ["CLUSTER", onCluster === true ? CLUSTER_NAME : undefined],
  ];
  const [one, ...others] = named.filter(([, name]) => name !== undefined);
  if (one === undefined || others.length > 0) {
    throw new TidemarkError(
      "BAD_INPUT",
      "specify exactly one of --topic, --group, --transactional-id and --on-cluster",
    );
  }
  return { type: one[0], name: one[1]!, patternType: prefix ? "PREFIXED" : "LITERAL" };
}

function rowOf(principal: string, operation: string, options: AclOptions): AclRow {
  const { type, name, patternType } = resourceIn(options);
  // Kafka's tools write DescribeConfigs.
  const bare = (word: string): string => word.toUpperCase().replaceAll(/[-_]/g, "");
  const known = Object.keys(operations).find((word) => bare(word) === bare(operation));
  if (known === undefined) {
    const words = Object.keys(operations).map(spelled);
    throw new TidemarkError("BAD_INPUT", `${operation} is not an ACL operation; use one of ${words.join(", ")}`);
  }
  return {
    resourceType: type,
    resourceName: name,
    patternType,
    principal,
    host: options.host,
    operation: known as AclRow["operation"],
    permission: options.deny === true ? "DENY" : "ALLOW",
  };
}

const shown = ({
  permission,
  principal,
  operation,
  resourceType,
  resourceName,
  patternType,
  host,
  condition,
}: AclRow): string[] => [
  principal,
  permission.toLowerCase(),
  operation.toLowerCase(),
  resourceType.toLowerCase(),
  (patternType === "PREFIXED" ? `${resourceName}…` : resourceName) +
    (condition === undefined ? "" : " (own or shared)"),
  host,
];

const HEAD = ["PRINCIPAL", "RULE", "OPERATION", "ON", "NAME", "FROM"];

/** `tidemark acls list`: every ACL. */
export async function listAcls(options: ClientOptions & { readonly output: Output }): Promise<void> {
  endWithReader();
  const acls = await withAdmin(options, (client) => aclsOf(client));
  print(options.output, { json: acls, rows: [HEAD, ...acls.map(shown)] });
}

/** `tidemark acls add`: allows or denies an operation for a user or a group. */
export async function addAcl(user: string, operation: string, options: AclOptions): Promise<void> {
  const isLiteral = options.literal === true;
  const row = rowOf(isLiteral ? principalOf(user) : principalIn(user), operation, options);
  if (!isLiteral) expectMatchable(row);
  await withAdmin(options, async (client) => {
    const { existingCount, warnings } = await addAcls(client, [row]);
    const isNew = existingCount === 0;
    if (!isNew) warn("the ACL exists already");
    for (const problem of warnings) warn(`warning: the ACL ${isNew ? "was added" : "exists"}, but ${problem}`);
    if (isLiteral || !isNew) return;
    const undo = shellCommand(["acls", "remove", ...aclOptions(row)], [user, operation]);
    if (!isGroupPrincipal(user)) await warnIfMisspelt(client, { kind: "user", name: userNameOf(user), undo });
    if (row.patternType === "PREFIXED") return;
    for (const kind of ["topic", "group"] as const) await warnIfMisspelt(client, { kind, name: options[kind], undo });
  });
  if (row.permission === "DENY" && row.principal === ADMIN_PRINCIPAL) {
    warn("warning: ACLs do not apply to superusers, such as admin in a Tidemark cluster");
  }
  print(options.output, { json: row, rows: [HEAD, shown(row)] });
}

/** `tidemark acls remove`: the ACL that `add` made of the same arguments. Any stored form can be named. */
export async function removeAcl(user: string, operation: string, options: AclOptions): Promise<void> {
  // Version 0.1.0 stored `User:alice` as User:User:alice: the same arguments still remove that ACL.
  const principals = new Set([...(options.literal === true ? [] : [principalIn(user)]), principalOf(user)]);
  const rows = [...principals].map((one) => rowOf(one, operation, options));
  const removed = await withAdmin(options, async (client) => {
    for (const row of rows) if (await deleteAcl(client, row)) return row;
    throw new TidemarkError("BAD_INPUT", "no such ACL exists; see `tidemark acls list`");
  });
  print(options.output, { json: { removed }, rows: [["removed:", ...shown(removed)]] });
}
