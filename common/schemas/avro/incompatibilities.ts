import type { Incompatibility } from "../schema-language.ts";
import { UNIT_RULE, unitRemedy } from "../units.ts";
import { type AvroField, type AvroType, describeType, excerpt, type FixedType, type NamedType } from "./model.ts";

/* The messages of compatibility.ts. Rules have Apache Avro's names, except AMBIGUOUS_FIELD_ALIAS and UNIT_CHANGED. */

export interface Place {
  readonly path: string;
  /** Which of the two schemas is the new one. */
  readonly changed: "reader" | "writer";
}

export interface Pair<Type = AvroType> {
  readonly reader: Type;
  readonly writer: Type;
}

const byAge = <Type>({ reader, writer }: Pair<Type>, { changed }: Place): { old: Type; next: Type } =>
  changed === "reader" ? { old: writer, next: reader } : { old: reader, next: writer };

export function typeMismatch(pair: Pair, place: Place): Incompatibility {
  const [reader, writer] = [describeType(pair.reader), describeType(pair.writer)];
  const problem = `a value of type ${writer} cannot be read as ${reader}`;
  const remedy =
    place.changed === "reader"
      ? `keep ${writer} as the type or as a branch of a union`
      : `keep the type ${reader}, and put other values into a new field`;
  return { rule: "TYPE_MISMATCH", path: place.path, problem, remedy };
}

export function missingBranch({ reader, writer }: Pair, { path, changed }: Place): Incompatibility {
  const branch = describeType(writer);
  const problem = `the union ${describeType(reader)} has no branch for ${branch}`;
  const remedy = changed === "reader" ? `add ${branch} to the union` : `put values of type ${branch} into a new field`;
  return { rule: "MISSING_UNION_BRANCH", path, problem, remedy };
}

export function nameMismatch(pair: Pair<NamedType>, place: Place): Incompatibility {
  const { old, next } = byAge(pair, place);
  const problem = `the ${old.kind} ${old.name} was renamed to ${next.name}`;
  // An alias without a namespace takes the namespace of its type.
  const canUseAlias = place.changed === "reader" && (old.name.includes(".") || !next.name.includes("."));
  const remedy = `keep the name${canUseAlias ? `, or add "${old.name}" to the aliases of ${next.name}` : ""}`;
  return { rule: "NAME_MISMATCH", path: place.path, problem, remedy };
}

export function sizeMismatch(pair: Pair<FixedType>, place: Place): Incompatibility {
  const { old, next } = byAge(pair, place);
  const problem = `the size of ${next.name} changed from ${old.size} to ${next.size}`;
  return { rule: "FIXED_SIZE_MISMATCH", path: place.path, problem, remedy: `keep the size ${old.size}` };
}

export function unitMismatch(units: Pair<string>, place: Place): Incompatibility {
  const problem = `${units.writer} would be read as ${units.reader}, which changes its value`;
  return { rule: UNIT_RULE, path: place.path, problem, remedy: unitRemedy(byAge(units, place).old) };
}

export function missingSymbols(name: string, symbols: readonly string[], { path, changed }: Place): Incompatibility {
  const list = excerpt(symbols.join(", "));
  const [problem, remedy] =
    changed === "reader"
      ? [`the enum ${name} lost ${list}, and has no default`, "keep all symbols, or give the enum a default"]
      : [
          `the enum ${name} gained ${list}, and had no default`,
          "first register a version that only gives the enum a default",
        ];
  return { rule: "MISSING_ENUM_SYMBOLS", path, problem, remedy };
}

export function missingDefault({ name }: AvroField, { path, changed }: Place): Incompatibility {
  const [problem, remedy] =
    changed === "reader"
      ? [
          `the field ${name} was added without a default`,
          "give the field a default or, if it was renamed, add its old name to its aliases",
        ]
      : [
          `the field ${name} was removed, and had no default`,
          "keep the field, or first register a version that gives it a default",
        ];
  return { rule: "READER_FIELD_MISSING_DEFAULT_VALUE", path, problem, remedy };
}

export function ambiguousAlias(names: readonly string[], { path, changed }: Place): Incompatibility {
  const problem = `the field's name and aliases match several fields: ${excerpt(names.join(", "))}`;
  const remedy = changed === "reader" ? "remove the aliases that name other fields" : "keep only one of these fields";
  return { rule: "AMBIGUOUS_FIELD_ALIAS", path, problem, remedy };
}
