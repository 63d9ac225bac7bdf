import { userNameOf } from "#contract/matchable.ts";
import {
  type QuotaChange,
  type QuotaEntity,
  type QuotaKey,
  quotaKeys,
  type QuotaType,
  quotaTypes,
  type QuotaValues,
} from "#contract/quotas.ts";
import { enteredValue } from "./setting-values.ts";

const TYPE_NAMES = { user: "user", "client-id": "client id", ip: "IP address" } as const;

/** "user alice, default client id". */
export const entityText = (entity: QuotaEntity): string =>
  quotaTypes
    .filter((type) => entity[type] !== undefined)
    .map((type) => (entity[type] === null ? `default ${TYPE_NAMES[type]}` : `${TYPE_NAMES[type]} ${entity[type]}`))
    .join(", ");

/** As on the command line, `*` is the default, and a user may be written as a principal. */
export function entityIn(types: readonly QuotaType[], names: Readonly<Record<QuotaType, string>>): QuotaEntity {
  const nameOf = (type: QuotaType): string => (type === "user" ? userNameOf(names[type]) : names[type]);
  return Object.fromEntries(types.map((type) => [type, nameOf(type) === "*" ? null : nameOf(type)]));
}

export const keysFor = (entity: QuotaEntity): QuotaKey[] =>
  (Object.keys(quotaKeys) as QuotaKey[]).filter((key) => quotaKeys[key].isOfIp === (entity.ip !== undefined));

/** The fields that differ from `before`. An emptied field removes its quota; text that is not a number gives NaN. */
export function quotaChangeIn(
  entity: QuotaEntity,
  { fields, before }: { fields: Readonly<Partial<Record<QuotaKey, string>>>; before: QuotaValues },
): Pick<QuotaChange, "entity" | "values"> {
  const values = keysFor(entity).flatMap((key) => {
    const { value: text, problem } = enteredValue(key, fields[key] ?? "");
    const value = text === "" ? null : problem === undefined ? Number(text) : Number.NaN;
    return value === (before[key] ?? null) ? [] : [[key, value] as const];
  });
  return { entity, values: Object.fromEntries(values) };
}
