import { isDeepStrictEqual } from "node:util";
import { NOT_FOUND, type RegistryApi, type Schema, type SchemaVersion, unless } from "./registry-api.ts";
import { isRejection } from "./registry-session.ts";
import { keyOf, type Snapshot, type StoredVersion } from "./snapshot.ts";
import { contextOf, inContextOf } from "../registered-schema.ts";

/** Compares the versions of a source with a snapshot of the target. */
export class Comparison {
  readonly #target: RegistryApi;
  readonly #versions = new Map<string, StoredVersion>();

  constructor(target: RegistryApi, snapshot: Snapshot) {
    this.#target = target;
    for (const copy of [...snapshot.values()].flat()) this.#versions.set(keyOf(copy), copy);
  }

  /** The target's version of the same subject and number. */
  copyOf(original: SchemaVersion): StoredVersion | undefined {
    return this.#versions.get(keyOf(original));
  }

  hasSameMetadata(original: SchemaVersion): boolean {
    return isDeepStrictEqual(metadataOf(original), metadataOf(this.copyOf(original)));
  }

  /** Why the target can never have this version with this id; null if it has it, or can import it. */
  async conflictOf(original: StoredVersion): Promise<string | null> {
    const { id, subject } = original;
    const copy = this.copyOf(original);
    if (copy !== undefined && copy.id !== id) return `it has id ${id} in the source, but id ${copy.id} in the target`;
    const holder = copy?.subject ?? (await this.#subjectOfId(original));
    if (holder === undefined) return null;
    const named = await unless(NOT_FOUND, this.#target.schemaById(id, holder));
    if (named === null) return `the target does not find id ${id}`;
    if (await this.#isSame(original, { ...named, subject: holder })) return null;
    return `id ${id} names another schema in the target${holder === subject ? "" : `, in subject ${holder}`}`;
  }

  async #subjectOfId({ id, subject }: SchemaVersion): Promise<string | undefined> {
    const context = contextOf(subject);
    const versions = await this.#target.versionsOfId(id, context === "" ? null : context);
    return versions.find((version) => contextOf(version.subject) === context)?.subject;
  }

  async #isSame(original: SchemaVersion, named: Schema & { readonly subject: string }): Promise<boolean> {
    if (isDeepStrictEqual(contentOf(original), contentOf(named))) return true;
    // Registries print schemas in their own way, so only the target can tell whether two texts are one schema.
    const { schema, schemaType, references, metadata, ruleSet } = original;
    const body = { schema, schemaType, references, ...(metadata && { metadata }), ...(ruleSet && { ruleSet }) };
    try {
      return (await this.#target.lookUp(named.subject, body, { deleted: true }))?.id === original.id;
    } catch (error) {
      if (isRejection(error) && error.status === 422) return false;
      throw error;
    }
  }
}

function contentOf({ subject, schema, schemaType, references }: Schema & { readonly subject: string }): unknown {
  const referenced = references.map((one) => `${one.version} ${inContextOf(subject, one.subject)} ${one.name}`);
  return { schema, schemaType, references: referenced.sort() };
}

/** Registries differ in whether they return the fields that are null or empty. */
function metadataOf(version: SchemaVersion | undefined): unknown {
  const isEmpty = (value: unknown): boolean => typeof value === "object" && Object.keys(value ?? {}).length === 0;
  return Object.fromEntries(Object.entries(version?.metadata ?? {}).filter(([, value]) => !isEmpty(value)));
}
