import type { CompatibilityLevel, RegistryMode, SchemaReference } from "#contract/registry.ts";
import { stringBytes } from "../client-state/state-kinds.ts";
import {
  type Change,
  type Config,
  type Entry,
  FORMER_SUBJECT,
  type IdFloor,
  keyOfId,
  type NextId,
  type RetiredId,
  type Schema,
  type Version,
} from "./entries.ts";
import { includesLevel } from "./level-strength.ts";
import { contextOf, DEFAULT_CONTEXT, nameOf, prefixOf, referencedSubject } from "./subjects.ts";

const DEFAULT_LEVEL: CompatibilityLevel = "BACKWARD";
const NONE: readonly never[] = [];

/** Lists by key. A list is replaced when an item is removed, and a key without items is removed. */
class Index<Item> {
  readonly lists = new Map<string, Item[]>();

  get(key: string): readonly Item[] {
    return this.lists.get(key) ?? NONE;
  }

  update(key: string, item: Item, isPresent: boolean): void {
    const items = this.lists.get(key);
    if (items === undefined) {
      if (isPresent) this.lists.set(key, [item]);
    } else if (isPresent) items.push(item);
    else {
      const others = items.filter((other) => other !== item);
      if (others.length === 0) this.lists.delete(key);
      else this.lists.set(key, others);
    }
  }
}

/** The registry's committed entries, and the indexes that find them. */
export class RegistryState {
  readonly entries = new Map<string, Entry>();
  memoryBytes = 0;
  /** The parts of `memoryBytes` that have limits of their own. `retired` excludes summaries. */
  readonly partBytes = { settings: 0, contexts: 0, retired: 0, formerSubjects: 0 };
  /** In the order of their deletion, without summaries. */
  readonly retiredIds = new Set<RetiredId>();
  /** The summaries of `FORMER_SUBJECT`, in the order of their last change. */
  readonly formerSubjects = new Set<RetiredId>();
  readonly #contextsByCreator = new Index<NextId>();
  /** By context. */
  readonly #summaries = new Index<RetiredId>();
  readonly #qualifiedSubjects = new Index<string>();
  readonly #jsonLengths = new WeakMap<Schema, number>();
  readonly #versionsBySubject = new Index<Version>();
  readonly #versionsById = new Index<Version>();
  readonly #schemasByFingerprint = new Index<Schema>();
  readonly #schemasByGuid = new Index<Schema>();
  readonly #referrers = new Index<Schema>();

  apply({ key, entry }: Change): void {
    const before = this.entries.get(key);
    if (before !== undefined) this.#index(before, false);
    if (entry === null) return void this.entries.delete(key);
    this.entries.set(key, entry);
    this.#index(entry, true);
  }

  #index(entry: Entry, isPresent: boolean): void {
    const bytes = (isPresent ? 1 : -1) * entryBytes(entry);
    this.memoryBytes += bytes;
    if ("scope" in entry) this.partBytes.settings += bytes;
    else if (entry.kind === "retired") this.#indexRetired(entry, isPresent, bytes);
    else if (entry.kind === "nextId") {
      this.partBytes.contexts += bytes;
      if (entry.creator !== undefined) this.#contextsByCreator.update(entry.creator, entry, isPresent);
    } else if (entry.kind === "version") {
      const existed = this.hasSubject(entry.subject);
      this.#versionsBySubject.update(entry.subject, entry, isPresent);
      if (existed !== this.hasSubject(entry.subject) && contextOf(entry.subject) !== DEFAULT_CONTEXT) {
        this.#qualifiedSubjects.update(nameOf(entry.subject), entry.subject, isPresent);
      }
      this.#versionsById.update(keyOfId(contextOf(entry.subject), entry.id), entry, isPresent);
    } else if (entry.kind === "schema") {
      const { text, references, metadata, ruleSet } = entry;
      if (isPresent) this.#jsonLengths.set(entry, JSON.stringify([text, references, metadata, ruleSet]).length);
      this.#schemasByFingerprint.update(entry.fingerprint, entry, isPresent);
      this.#schemasByGuid.update(entry.guid, entry, isPresent);
      for (const reference of entry.references) {
        this.#referrers.update(`${reference.version} ${referencedSubject(entry.context, reference)}`, entry, isPresent);
      }
    }
  }

  #indexRetired(entry: RetiredId, isPresent: boolean, bytes: number): void {
    const isFormerSubject = entry.context.startsWith(FORMER_SUBJECT);
    if (entry.ranges && !isFormerSubject) return this.#summaries.update(entry.context, entry, isPresent);
    this.partBytes[isFormerSubject ? "formerSubjects" : "retired"] += bytes;
    const entries = isFormerSubject ? this.formerSubjects : this.retiredIds;
    if (isPresent) entries.add(entry);
    else entries.delete(entry);
  }

  formerSubject(name: string): RetiredId | undefined {
    return this.#entry(keyOfId(FORMER_SUBJECT + name, 1));
  }

  contextsCreatedBy(creator: string): readonly NextId[] {
    return this.#contextsByCreator.get(creator);
  }

  get hasQualifiedSubjects(): boolean {
    return this.#qualifiedSubjects.lists.size > 0;
  }

  /** Includes the subjects whose versions are all soft-deleted. */
  subjects(): MapIterator<string> {
    return this.#versionsBySubject.lists.keys();
  }

  /** Whether the subject has a version, even a soft-deleted one. */
  hasSubject(subject: string): boolean {
    return this.#versionsBySubject.lists.has(subject);
  }

  /** As in `CreatorLookup`. Versions take precedence, so an earlier setting does not claim imported versions. */
  creatorOf(subject: string): string | null | undefined {
    const entries = this.hasSubject(subject)
      ? this.#versionsBySubject.get(subject)
      : [this.ownConfig(subject), this.ownMode(subject)].filter((entry) => entry !== undefined);
    return entries.length === 0 ? undefined : (entries.find(({ madeIn }) => madeIn !== undefined)?.madeIn ?? null);
  }

  /** The subjects of this name outside the default context. */
  qualifiedSubjects(name: string): readonly string[] {
    return this.#qualifiedSubjects.get(name);
  }

  /** A context has at most one, unless the repair of a damaged log has brought back another. */
  retiredSummaries(context: string): readonly RetiredId[] {
    return this.#summaries.get(context);
  }

  /** The characters that a schema's text, references, metadata and rules take in a response. */
  jsonLength(schema: Schema): number {
    return this.#jsonLengths.get(schema) ?? 0;
  }

  /** In ascending order. */
  versions(subject: string, { deleted = false }: { deleted?: boolean | undefined } = {}): Version[] {
    const versions = this.#versionsBySubject.get(subject).filter(({ isDeleted }) => deleted || !isDeleted);
    return versions.sort((one, other) => one.version - other.version);
  }

  version(subject: string, version: number): Version | undefined {
    return this.#entry(`version ${version} ${subject}`);
  }

  referenced(context: string, reference: SchemaReference): Version | undefined {
    return this.version(referencedSubject(context, reference), reference.version);
  }

  /** Includes soft-deleted versions. */
  versionsOf({ context, id }: Schema): readonly Version[] {
    return this.#versionsById.get(keyOfId(context, id));
  }

  byId(context: string, id: number): Schema | RetiredId | undefined {
    return this.#entry(keyOfId(context, id));
  }

  byGuid(guid: string): readonly Schema[] {
    return this.#schemasByGuid.get(guid);
  }

  /** The schemas of all contexts. */
  byFingerprint(fingerprint: string): readonly Schema[] {
    return this.#schemasByFingerprint.get(fingerprint);
  }

  referrersOf({ subject, version }: Pick<Version, "subject" | "version">): readonly Schema[] {
    return this.#referrers.get(`${version} ${subject}`);
  }

  get floor(): IdFloor | undefined {
    return this.#entry("floor");
  }

  /** The log may lack acknowledged schemas, and no administrator has accepted that. */
  get mayLackSchemas(): boolean {
    return (this.floor?.lostSince ?? null) !== null;
  }

  /** No id from this one on was issued in the context, but an import may have taken some. */
  nextId(context: string): number {
    return Math.max(this.ownNextId(context)?.nextId ?? 1, this.floor?.floor ?? 1);
  }

  ownNextId(context: string): NextId | undefined {
    return this.#entry(`nextId ${context}`);
  }

  ownConfig(scope: string): Config | undefined {
    return this.#entry(`level ${scope}`);
  }

  ownLevel(scope: string): CompatibilityLevel | undefined {
    const config = this.ownConfig(scope);
    if (config === undefined || config.inheritsLevel === true) return undefined;
    // A stalled or deleted Schema does not remove its level after an administrator has raised the inherited one.
    const isInPlaceOfInherited = config.declared !== undefined && config.declared.replaced === undefined;
    const required = isInPlaceOfInherited ? this.inheritedLevel(scope) : undefined;
    return required === undefined || includesLevel(config.level, required) ? config.level : undefined;
  }

  /** The level that is set on the subject's context, or else on the registry. */
  inheritedLevel(subject: string): CompatibilityLevel | undefined {
    return this.ownLevel(prefixOf(contextOf(subject))) ?? this.ownLevel("");
  }

  /** The setting that the scope has or inherits. */
  normalize(scope: string): boolean | undefined {
    return enclosing(scope)
      .map((one) => this.ownConfig(one)?.normalize)
      .find((value) => value !== undefined);
  }

  ownMode(scope: string): (Entry & { kind: "mode" }) | undefined {
    return this.#entry(`mode ${scope}`);
  }

  /** The level in effect. */
  level(scope: string): CompatibilityLevel {
    return (
      enclosing(scope)
        .map((one) => this.ownLevel(one))
        .find(Boolean) ?? DEFAULT_LEVEL
    );
  }

  /** The mode in effect. */
  mode(scope: string): RegistryMode {
    const modes = enclosing(scope).map((one) => this.ownMode(one)?.mode);
    return modes.includes("READONLY_OVERRIDE") ? "READONLY_OVERRIDE" : (modes.find(Boolean) ?? "READWRITE");
  }

  /** A key determines the kind of its entry. */
  #entry<Kind extends Entry["kind"]>(key: string): (Entry & { kind: Kind }) | undefined {
    return this.entries.get(key) as (Entry & { kind: Kind }) | undefined;
  }
}

/** A scope, its context, and the registry. */
const enclosing = (scope: string): string[] => [scope, prefixOf(contextOf(scope)), ""];

/** The measured memory of an entry with its keys and index lists, without the strings of variable length. */
const ENTRY_BYTES = 400;
const SCHEMA_BYTES = 700;
const RANGE_BYTES = 48;
/** Parsed JSON takes up to this many bytes for each character. */
const JSON_FACTOR = 24;

export function entryBytes(entry: Entry): number {
  if (entry.kind === "version") return ENTRY_BYTES + 3 * stringBytes(entry.subject) + stringBytes(entry.madeIn ?? null);
  if ("scope" in entry) return ENTRY_BYTES + 2 * stringBytes(entry.scope) + stringBytes(entry.madeIn ?? null);
  if (!("context" in entry)) return ENTRY_BYTES;
  const contextBytes = stringBytes(entry.context);
  if (entry.kind === "retired") {
    return ENTRY_BYTES + 2 * contextBytes + RANGE_BYTES * (entry.ranges?.length ?? 0) + (entry.nameFilter?.length ?? 0);
  }
  if (entry.kind !== "schema") return ENTRY_BYTES + 2 * contextBytes;
  let bytes = SCHEMA_BYTES + 2 * contextBytes + stringBytes(entry.text);
  for (const { name, subject } of entry.references) {
    bytes += ENTRY_BYTES / 2 + contextBytes + stringBytes(name) + 2 * stringBytes(subject);
  }
  for (const json of [entry.metadata, entry.ruleSet]) if (json) bytes += JSON_FACTOR * JSON.stringify(json).length;
  return bytes;
}
