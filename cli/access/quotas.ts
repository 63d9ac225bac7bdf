import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { entityOptions } from "#contract/access-options.ts";
import { nameProblem, userNameOf, userProblem } from "#contract/matchable.ts";
import {
  type QuotaEntity,
  quotaEntityKey,
  type QuotaKey,
  quotaKeys,
  type QuotaType,
  quotaTypes,
  type QuotaValues,
} from "#contract/quotas.ts";
import { warnIfMisspelt } from "../client/misspellings.ts";
import { withAdmin } from "../client/with-admin.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { alterQuotas, quotasOf } from "../../client/admin/quota-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { endWithReader } from "../terminal/exit.ts";
import { assignments } from "../terminal/key-values.ts";
import { type Output, print } from "../terminal/table.ts";
import { rejectName } from "./matchable.ts";

interface QuotaOptions extends ClientOptions {
  readonly output: Output;
  readonly user?: string;
  readonly clientId?: string;
  readonly ip?: string;
  readonly literal?: boolean;
}

/** A quota as commands show it. */
interface Quota {
  readonly entity: QuotaEntity;
  readonly quotas: QuotaValues;
}

/** Instead of a name: each one that has no quota of its own. */
const EACH = "*";
const HEAD = ["FOR", "QUOTA", "VALUE"];

/** Whom the options name. @throws TidemarkError BAD_INPUT */
function entityIn({ user, clientId, ip, literal = false }: QuotaOptions): QuotaEntity {
  const named: readonly (readonly [QuotaType, string | undefined])[] = [
    ["user", user],
    ["client-id", clientId],
    ["ip", ip],
  ];
  const parts = named.filter(([, name]) => name !== undefined);
  if (parts.length === 0) throw new TidemarkError("BAD_INPUT", "specify --user, --client-id, both, or --ip");
  return Object.fromEntries(parts.map(([type, name]) => [type, name === EACH && !literal ? null : name]));
}

/** The same, where `--user` may be a principal. */
const meantEntityIn = (options: QuotaOptions): QuotaEntity =>
  entityIn(
    options.user === undefined || options.literal === true ? options : { ...options, user: userNameOf(options.user) },
  );

/** @throws TidemarkError BAD_INPUT for an entity that no client would match. */
function expectMatchable({ user, "client-id": clientId }: QuotaEntity): void {
  if (typeof user === "string") rejectName(userProblem(user), { what: "--user", name: user });
  if (typeof clientId === "string") rejectName(nameProblem(clientId), { what: "--client-id", name: clientId });
}

/** @throws TidemarkError BAD_INPUT */
function valuesIn(words: readonly string[]): Record<string, number> {
  const values = Object.entries(assignments(words)).map(([key, value]) => [key, value.trim() === "" ? NaN : +value]);
  const wrong = values.find(([, value]) => Number.isNaN(value));
  if (wrong !== undefined) throw new TidemarkError("BAD_INPUT", `${wrong[0]} must be a number`);
  return Object.fromEntries(values) as Record<string, number>;
}

const wordsFor = (entity: QuotaEntity): string =>
  quotaTypes.flatMap((type) => (entity[type] === undefined ? [] : [`${type} ${entity[type] ?? EACH}`])).join(", ");

const rowsOf = ({ entity, quotas }: Quota): string[][] =>
  Object.entries(quotas).map(([key, value]) => [wordsFor(entity), key, String(value)]);

async function sortedQuotas(client: AdminClient): Promise<Quota[]> {
  const quotas = (await quotasOf(client)).map(({ entity, values }): Quota => ({ entity, quotas: values }));
  return quotas.sort((a, b) => (wordsFor(a.entity) < wordsFor(b.entity) ? -1 : 1));
}

/** `tidemark quotas list`: every quota. */
export async function listQuotas(options: ClientOptions & { readonly output: Output }): Promise<void> {
  endWithReader();
  const quotas = await withAdmin(options, sortedQuotas);
  print(options.output, { json: quotas, rows: [HEAD, ...quotas.flatMap(rowsOf)] });
}

/** `tidemark quotas set`: limits for whom the options name; other quotas that it has stay. */
export async function setQuotas(words: readonly string[], options: QuotaOptions): Promise<void> {
  const quota: Quota = { entity: meantEntityIn(options), quotas: valuesIn(words) };
  if (options.literal !== true) expectMatchable(quota.entity);
  await withAdmin(options, async (client) => {
    await alterQuotas(client, { entity: quota.entity, values: { ...quota.quotas } });
    if (options.literal === true) return;
    const undo = shellCommand(["quotas", "remove", ...entityOptions(quota.entity)], Object.keys(quota.quotas));
    await warnIfMisspelt(client, { kind: "user", name: quota.entity.user, undo });
  });
  print(options.output, { json: quota, rows: [HEAD, ...rowsOf(quota)] });
}

/** `tidemark quotas remove`: the named quotas, or all that the entity has. */
export async function removeQuotas(named: readonly string[], options: QuotaOptions): Promise<void> {
  // Version 0.1.0 stored `--user User:alice` as written: the same options still remove that quota.
  const entities = [meantEntityIn(options), entityIn(options)];
  const unknown = named.find((key) => !Object.hasOwn(quotaKeys, key));
  if (unknown !== undefined) {
    throw new TidemarkError("BAD_INPUT", `${unknown} is not a quota; use one of ${Object.keys(quotaKeys).join(", ")}`);
  }
  const removed = await withAdmin(options, async (client) => {
    const stored = new Map((await quotasOf(client)).map(({ entity, values }) => [quotaEntityKey(entity), values]));
    const entity = entities.find((one) => stored.has(quotaEntityKey(one))) ?? entities[0]!;
    const held = stored.get(quotaEntityKey(entity)) ?? {};
    const keys = (Object.keys(held) as QuotaKey[]).filter((key) => named.length === 0 || named.includes(key));
    if (keys.length === 0) {
      const says = `no such quota exists for ${wordsFor(entity)}; see \`tidemark quotas list\``;
      throw new TidemarkError("BAD_INPUT", says);
    }
    await alterQuotas(client, { entity, values: Object.fromEntries(keys.map((key) => [key, null])) });
    return { entity, quotas: Object.fromEntries(keys.map((key) => [key, held[key]])) } as Quota;
  });
  print(options.output, { json: { removed }, rows: rowsOf(removed).map((row) => ["removed:", ...row]) });
}
