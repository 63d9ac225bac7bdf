import { type Check, isObject } from "../base/shape.ts";
import { addressBytes } from "./host-range.ts";

/*
 * How much clients may do, as in Kafka (KIP-13, KIP-124, KIP-546, KIP-599, KIP-612): the words are Kafka's. The
 * controller stores the limits. Each broker counts for itself what its clients use.
 */

interface KeyRules {
  readonly isWhole: boolean;
  readonly isOfIp: boolean;
}

export const quotaKeys = {
  /** Bytes a second that clients send in produce requests. */
  producer_byte_rate: { isWhole: true, isOfIp: false },
  /** Bytes a second that clients get in fetch responses. */
  consumer_byte_rate: { isWhole: true, isOfIp: false },
  /** Percent of a broker's one thread that requests take. */
  request_percentage: { isWhole: false, isOfIp: false },
  /** Partitions a second that clients create and delete. */
  controller_mutation_rate: { isWhole: false, isOfIp: false },
  /** Connections a second that clients open. */
  connection_creation_rate: { isWhole: true, isOfIp: true },
} as const satisfies Readonly<Record<string, KeyRules>>;

export type QuotaKey = keyof typeof quotaKeys;

export const quotaTypes = ["user", "client-id", "ip"] as const;
export type QuotaType = (typeof quotaTypes)[number];

/**
 * Whom a quota concerns: a user, a client id, both together, or an address. Null instead of a name: each one that no
 * other quota names.
 */
export type QuotaEntity = { readonly [T in QuotaType]?: string | null };
export type QuotaValues = { readonly [K in QuotaKey]?: number };

/** All quotas of one entity. In a change of metadata a row without values says that the entity has none any more. */
export interface QuotaRow {
  readonly entity: QuotaEntity;
  readonly values: QuotaValues;
  /** Keys that a User outside its Cluster's namespace set. An administrator set the others. */
  readonly managedKeys?: readonly QuotaKey[];
}

/** By `quotaEntityKey`. Replaced, never changed: the same map has the same content. */
export type Quotas = ReadonlyMap<string, QuotaRow>;

export const NO_QUOTAS: Quotas = new Map();

/** Unique for each entity, whatever the order of its types. */
export const quotaEntityKey = (entity: QuotaEntity): string =>
  JSON.stringify(Object.entries(entity).sort(([a], [b]) => (a < b ? -1 : 1)));

const hasQuotas = ({ values }: QuotaRow): boolean => Object.keys(values).length > 0;

/** The quotas after one commit. */
export function withQuotaRows(before: Quotas, rows: readonly QuotaRow[]): Quotas {
  if (rows.length === 0) return before;
  const after = new Map(before);
  for (const row of rows) {
    const key = quotaEntityKey(row.entity);
    if (hasQuotas(row)) after.set(key, row);
    else after.delete(key);
  }
  return after;
}

/** What one entity is to have: a number by its key, or null where it is to have none. */
export interface QuotaChange {
  readonly entity: QuotaEntity;
  /** By the keys that a client has sent: there may be unknown ones. */
  readonly values: Readonly<Record<string, number | null>>;
  /** Keys that `values` does not name go, too. */
  readonly replaces?: boolean;
}

/** For the request `alterQuotas`: gives a user exactly these quotas, and takes away all others that it has. */
export const quotasOfUser = (user: string, values: QuotaValues): QuotaChange => ({
  entity: { user },
  values,
  replaces: true,
});

const NAME_LENGTH_MAX = 4096;

/** Null, or what is wrong with the change. Source: Kafka's ClientQuotaControlManager. */
export function quotaProblem({ entity, values }: QuotaChange): string | null {
  const problem = entityProblem(entity);
  if (problem !== null) return problem;
  for (const [key, value] of Object.entries(values)) {
    const fault = value === null ? null : valueProblem(key, value, entity.ip !== undefined);
    if (fault !== null) return fault;
  }
  return null;
}

function entityProblem(entity: QuotaEntity): string | null {
  const named = quotaTypes.filter((type) => entity[type] !== undefined);
  if (named.length === 0) return `A quota entity must have one of ${quotaTypes.join(", ")}.`;
  if (entity.ip !== undefined && named.length > 1) return "An ip quota cannot be combined with user or client-id.";
  for (const type of named) {
    const name = entity[type] ?? null;
    if (name === null) continue;
    if (name === "") return `The name of the ${type} is empty.`;
    if (name.length > NAME_LENGTH_MAX) return `The name of the ${type} has more than ${NAME_LENGTH_MAX} characters.`;
    if (type === "ip" && addressBytes(name) === null) return `${name} is not a valid IP address.`;
  }
  return null;
}

function valueProblem(key: string, value: number, isOfIp: boolean): string | null {
  const known = Object.entries(quotaKeys).filter(([, rules]) => rules.isOfIp === isOfIp);
  const rules = known.find(([name]) => name === key)?.[1];
  if (rules === undefined) {
    const whose = isOfIp ? "an ip" : "users and client-ids";
    return `${key} is not a quota for ${whose}; use one of ${known.map(([name]) => name).join(", ")}.`;
  }
  if (!Number.isFinite(value) || value <= 0) return `${key} must be greater than 0.`;
  return rules.isWhole && !Number.isSafeInteger(value) ? `${key} must be an integer.` : null;
}

/** The shape of an entity that comes from another process. A later version may know further types. */
export const quotaEntityShape: Check = (value) =>
  isObject(value) && Object.values(value).every((name) => name === null || typeof name === "string");

export const quotaValuesShape: Check = (value) =>
  isObject(value) && Object.values(value).every((one) => typeof one === "number");

export const quotaRowShape: Check = (value) =>
  isObject(value) && quotaEntityShape(value["entity"]) && quotaValuesShape(value["values"]);
