import { checkDepth } from "../limits.ts";
import type { Incompatibility } from "../schema-language.ts";
import { UNIT_RULE } from "../units.ts";
import {
  ambiguousAlias,
  missingBranch,
  missingDefault,
  missingSymbols,
  nameMismatch,
  type Pair,
  type Place,
  sizeMismatch,
  typeMismatch,
  unitMismatch,
} from "./incompatibilities.ts";
import {
  type AvroField,
  type AvroSchema,
  type AvroType,
  branchNameOf,
  isNamed,
  type NamedType,
  type RecordType,
  simpleNameOf,
  type UnionType,
} from "./model.ts";
import { normalizeAvro } from "./printer.ts";
import { unitOf } from "./units.ts";

/** The other types that a reader's type can read. */
const PROMOTIONS: Partial<Record<AvroType["kind"], readonly AvroType["kind"][]>> = {
  long: ["int"],
  float: ["int", "long"],
  double: ["int", "long", "float"],
  bytes: ["string"],
  string: ["bytes"],
};
const FINDINGS_MAX = 50;

type Findings = readonly Incompatibility[];

/** Avro's schema resolution, with the verdicts of Apache Avro's `SchemaCompatibility`, which compares no units. */
export function avroIncompatibilities(
  pair: Pair<AvroSchema> & Pick<Place, "changed"> & { readonly comparesValues?: boolean },
): Incompatibility[] {
  const { reader, writer, changed, comparesValues = false } = pair;
  const found = new Comparison({ comparesValues }).types(
    { reader: reader.type, writer: writer.type },
    { path: "", changed },
    0,
  );
  // Readers apply no aliases to data of their own schema.
  const isOnlyAmbiguous = found.length > 0 && found.every(({ rule }) => rule === "AMBIGUOUS_FIELD_ALIAS");
  return isOnlyAmbiguous && normalizeAvro(reader) === normalizeAvro(writer) ? [] : [...found];
}

const merged = (lists: readonly Findings[]): Findings => [...new Set(lists.flat())].slice(0, FINDINGS_MAX);

const namesMatch = ({ reader, writer }: Pair<NamedType>): boolean =>
  simpleNameOf(reader.name) === simpleNameOf(writer.name) || reader.aliases.has(writer.name);

interface Result {
  /** Null while the pair is being compared. */
  findings: Findings | null;
  /** A recursive use of the pair has assumed that it is compatible. */
  wasAssumed: boolean;
}

class Comparison {
  /** By the type of the reader, and then of the writer. */
  readonly #results = new Map<NamedType, Map<NamedType, Result>>();
  readonly #compatiblePairs: Pair<NamedType>[] = [];
  readonly #indexes = new Map<UnionType, Map<string, AvroType[]>>();
  readonly #comparesValues: boolean;

  constructor({ comparesValues }: { comparesValues: boolean }) {
    this.#comparesValues = comparesValues;
  }

  types({ reader, writer }: Pair, place: Place, depth: number): Findings {
    // A recursive schema can be compared to a greater depth than it is written.
    checkDepth(depth / 2);
    if (writer.kind === "union")
      return merged(writer.branches.map((branch) => this.types({ reader, writer: branch }, place, depth + 1)));
    if (reader.kind === "union") return this.#union(reader, writer, place, depth + 1);
    if (reader.kind !== writer.kind && !PROMOTIONS[reader.kind]?.includes(writer.kind))
      return [typeMismatch({ reader, writer }, place)];
    if ("items" in reader && "items" in writer) {
      const path = `${place.path}${reader.kind === "map" ? "{}" : "[]"}`;
      return this.types({ reader: reader.items, writer: writer.items }, { ...place, path }, depth + 1);
    }
    if (!isNamed(reader) || !isNamed(writer)) return this.#units({ reader, writer }, place);
    const pair = { reader, writer };
    return namesMatch(pair) ? this.#once(pair, place, depth + 1) : [nameMismatch(pair, place)];
  }

  #units(types: Pair, place: Place): Findings {
    if (!this.#comparesValues) return [];
    const [reader, writer] = [unitOf(types.reader), unitOf(types.writer)];
    return reader === null || writer === null || reader === writer ? [] : [unitMismatch({ reader, writer }, place)];
  }

  #union(union: UnionType, writer: AvroType, place: Place, depth: number): Findings {
    // The branch with the same full name is the likeliest to match, and explains a failure best.
    const keys = [`same ${branchNameOf(writer)}`];
    if (isNamed(writer)) keys.push(`simple ${simpleNameOf(writer.name)}`, `alias ${writer.name}`);
    let closest: Findings | null = null;
    for (const key of keys) {
      for (const reader of this.#branches(union, key)) {
        const findings = this.types({ reader, writer }, place, depth);
        if (findings.length === 0) return findings;
        closest ??= findings;
      }
      // A reader does not look at units when it selects a branch.
      if (closest?.every(({ rule }) => rule === UNIT_RULE)) return closest;
    }
    const [promoted] = this.#branches(union, `promoted ${writer.kind}`);
    if (promoted !== undefined) return this.#units({ reader: promoted, writer }, place);
    return closest ?? [missingBranch({ reader: union, writer }, place)];
  }

  /** Without the index, comparing two large unions would take quadratic time. */
  #branches(union: UnionType, key: string): readonly AvroType[] {
    let index = this.#indexes.get(union);
    if (index === undefined) {
      index = new Map();
      for (const branch of union.branches) {
        const others = isNamed(branch)
          ? [`simple ${simpleNameOf(branch.name)}`, ...Array.from(branch.aliases, (alias) => `alias ${alias}`)]
          : (PROMOTIONS[branch.kind] ?? []).map((kind) => `promoted ${kind}`);
        for (const one of [`same ${branchNameOf(branch)}`, ...others])
          if (index.get(one)?.push(branch) === undefined) index.set(one, [branch]);
      }
      this.#indexes.set(union, index);
    }
    return index.get(key) ?? [];
  }

  #once(pair: Pair<NamedType>, place: Place, depth: number): Findings {
    const results = this.#results.get(pair.reader) ?? new Map<NamedType, Result>();
    const known = results.get(pair.writer);
    if (known !== undefined) {
      known.wasAssumed ||= known.findings === null;
      return known.findings ?? [];
    }
    const result: Result = { findings: null, wasAssumed: false };
    this.#results.set(pair.reader, results.set(pair.writer, result));
    const start = this.#compatiblePairs.length;
    result.findings = this.#named(pair, place, depth);
    if (result.findings.length === 0) this.#compatiblePairs.push(pair);
    // The assumption was wrong, so the pairs that may depend on it must be compared again.
    else if (result.wasAssumed)
      for (const { reader, writer } of this.#compatiblePairs.splice(start)) this.#results.get(reader)!.delete(writer);
    return result.findings;
  }

  #named({ reader, writer }: Pair<NamedType>, place: Place, depth: number): Findings {
    if (reader.kind === "record" && writer.kind === "record") {
      const lists = Array.from(reader.fields.values(), (field) => {
        const path = `${simpleNameOf(reader.name)}.${field.name}`;
        return this.#field(field, writer, { ...place, path }, depth);
      });
      return merged(lists);
    }
    if (reader.kind === "enum" && writer.kind === "enum") {
      const known = new Set(reader.symbols);
      const missing = writer.symbols.filter((symbol) => !known.has(symbol));
      const hasDefault = reader.default !== null && known.has(reader.default);
      return missing.length === 0 || hasDefault ? [] : [missingSymbols(reader.name, missing, place)];
    }
    const sizesDiffer = reader.kind === "fixed" && writer.kind === "fixed" && reader.size !== writer.size;
    return sizesDiffer ? [sizeMismatch({ reader, writer }, place)] : this.#units({ reader, writer }, place);
  }

  #field(field: AvroField, { fields }: RecordType, place: Place, depth: number): Findings {
    const names = [...new Set([field.name, ...field.aliases])].filter((name) => fields.has(name));
    if (names.length > 1) return [ambiguousAlias(names, place)];
    if (names.length === 0) return field.default === undefined ? [missingDefault(field, place)] : [];
    return this.types({ reader: field.type, writer: fields.get(names[0]!)!.type }, place, depth);
  }
}
