/*
 * Checks of what comes from outside as JSON: a value is used as a type only after a check has passed. Fields that no
 * check names are let through, because a newer version of the other side may send them.
 */

/** Whether a value has a certain shape. */
export type Check = (value: unknown) => boolean;

/** A check whose type lists the fields that it covers, at any depth. `covers` does not exist at run time. */
export type CheckCovering<Fields> = Check & { readonly covers?: Fields };

/** A check that is written by hand has no `covers`, and counts as covering its whole value. */
type CoveredBy<Checker> = "covers" extends keyof Checker ? NonNullable<Checker["covers"]> : never;

/** The fields of a type, at any depth, including the optional ones. */
type FieldsOf<Value> = [Value] extends [string | number | boolean]
  ? unknown
  : [Value] extends [readonly (infer Element)[]]
    ? readonly FieldsOf<NonNullable<Element>>[]
    : { readonly [Field in keyof Value]-?: FieldsOf<NonNullable<Value[Field]>> };

/** The shapes for `tagged`. They compile only if each field of each member of the union has a check. */
export type ChecksByTag<Union extends Readonly<Record<Tag, string>>, Tag extends string> = {
  readonly [Member in Union as Member[Tag]]: CheckCovering<FieldsOf<Omit<Member, Tag>>>;
};

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const text: Check = (value) => typeof value === "string";
export const flag: Check = (value) => typeof value === "boolean";

/** A whole number that a JavaScript number holds exactly. */
export const whole =
  (least: number): Check =>
  (value) =>
    Number.isSafeInteger(value) && (value as number) >= least;

export const list =
  <Fields = never>(element: CheckCovering<Fields>): CheckCovering<readonly Fields[]> =>
  (value) => {
    if (!Array.isArray(value)) return false;
    for (let at = 0; at < value.length; at++) if (!element(value[at])) return false;
    return true;
  };

export const nullable =
  <Fields = never>(check: CheckCovering<Fields>): CheckCovering<Fields> =>
  (value) =>
    value === null || check(value);

/** The field may be absent. */
export const optional =
  <Fields = never>(check: CheckCovering<Fields>): CheckCovering<Fields> =>
  (value) =>
    value === undefined || check(value);

export const oneOf =
  (...values: readonly string[]): Check =>
  (value) =>
    values.includes(value as string);

export const object = <Checks extends Readonly<Record<string, Check>>>(
  fields: Checks,
): CheckCovering<{ readonly [Field in keyof Checks]: CoveredBy<Checks[Field]> }> => {
  const names = Object.keys(fields);
  const checks = Object.values(fields);
  return (value) => {
    if (!isObject(value)) return false;
    // Plain loops here and in `list`: a broker checks tens of thousands of rows when it registers.
    for (let at = 0; at < names.length; at++) if (!checks[at]!(value[names[at]!])) return false;
    return true;
  };
};

/** An object whose values are all strings. */
export const textMap: Check = (value) => isObject(value) && Object.values(value).every(text);

/** An object whose field `tag` selects its shape. */
export const tagged =
  (tag: string, shapes: Readonly<Record<string, Check>>): Check =>
  (value) => {
    const name = isObject(value) ? value[tag] : undefined;
    return typeof name === "string" && Object.hasOwn(shapes, name) && shapes[name]!(value);
  };

/** Undefined if the text is not valid JSON. */
export function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

/** Null if the text is not valid JSON, or its value does not have the shape. */
export function parseJsonAs<T>(json: string, shape: Check): T | null {
  const value = parseJson(json);
  return value !== undefined && shape(value) ? (value as T) : null;
}
