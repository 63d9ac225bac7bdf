import {
  flag,
  isObject,
  list,
  nullable,
  object,
  oneOf,
  optional,
  parseJsonAs,
  tagged,
  text,
  whole,
} from "#base/shape.ts";
import {
  type CompatibilityLevel,
  compatibilityLevels,
  type JsonObject,
  type RegistryMode,
  registryModes,
  type SchemaReference,
  type SchemaType,
  schemaTypes,
} from "#contract/registry.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";

/*
 * The records of `__tidemark_schemas` (docs/adr/0072). A key is `KEY_PREFIX` and a name; a value is an entry as JSON,
 * with the field `format`. The last record of a key applies, and the order of different keys does not matter.
 * Version 0.4.0 keeps unknown fields, but does not serve a log with an unknown kind of entry.
 */

const FORMAT = 1;
const KEY_PREFIX = "tidemark.schemas ";

/** A schema, with everything that finding and returning it needs: loading parses no schema. */
export interface Schema {
  readonly kind: "schema";
  readonly context: string;
  readonly id: number;
  readonly guid: string;
  readonly type: SchemaType;
  readonly text: string;
  /** As submitted, except that no version is -1. A subject without a context is in the schema's context. */
  readonly references: readonly SchemaReference[];
  readonly metadata?: JsonObject | undefined;
  readonly ruleSet?: JsonObject | undefined;
  /** These three are as in `FingerprintedSchema`. */
  readonly fingerprint: string;
  readonly form: "text" | "serialized";
  readonly formFingerprint: string;
}

/** Replaces a permanently deleted schema, so that no import gives its id to another schema. */
export interface RetiredId {
  readonly kind: "retired";
  readonly context: string;
  readonly id: number;
  /** Empty in a summary, so that it matches no schema. */
  readonly fingerprint: string;
  /** Makes this entry the summary of its context's older deleted ids. Ascending and disjoint. */
  readonly ranges?: readonly IdRange[] | undefined;
  /** In the summary of `DELETED_CONTEXTS`: a Bloom filter of their names, in base64. */
  readonly nameFilter?: string | undefined;
}

/* Two kinds of summary have a `context` that no request can name, because real contexts start with a dot. */

/** Has the deleted ids of all deleted contexts. */
export const DELETED_CONTEXTS = "*";
/** Followed by a name: has the ids of that subject's permanently deleted versions outside the default context. */
export const FORMER_SUBJECT = "*:";

export interface NextId {
  readonly kind: "nextId";
  readonly context: string;
  readonly nextId: number;
  /** A hash of the principal that created the context. */
  readonly creator?: string | undefined;
}

export interface IdRange {
  readonly first: number;
  readonly last: number;
}

/** The offsets without a record in a log that starts at `logStart`. */
export interface LogGaps {
  readonly logStart: number;
  readonly missingCount: number;
}

/** Every version and setting of a subject repeats the field, so it lasts exactly as long as the subject. */
interface OfSubject {
  /** The namespace that created the subject, not this entry. Release 0.7.0 omits it from new entries. */
  readonly madeIn?: string | undefined;
}

/** The settings of `/config`. A scope is a subject, a context's prefix, or "" for the registry. */
export interface Config extends OfSubject {
  readonly kind: "level";
  readonly scope: string;
  readonly level: CompatibilityLevel;
  /** The scope has no level of its own. Only version 0.4.0 reads `level` then. */
  readonly inheritsLevel?: boolean | undefined;
  readonly normalize?: boolean | undefined;
  /** A Schema resource of this namespace has set the level, in place of the subject's own level `replaced`. */
  readonly declared?: { readonly namespace: string; readonly replaced?: CompatibilityLevel | undefined } | undefined;
}

interface Mode extends OfSubject {
  readonly kind: "mode";
  readonly scope: string;
  readonly mode: RegistryMode;
}

export interface Version extends OfSubject {
  readonly kind: "version";
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly isDeleted: boolean;
}

/** The lowest new id of every context, and the events that it accounts for. */
export interface IdFloor {
  readonly kind: "floor";
  readonly floor: number;
  readonly clusterId: string;
  /** The latest leader epoch whose election may have lost records; -1 if there was none. */
  readonly lossyEpoch: number;
  /** The earliest leader epoch that may lack acknowledged schemas; null if none does. */
  readonly lostSince: number | null;
  /** The gaps whose loss an administrator has accepted. They stay in the log until it is rewritten. */
  readonly acceptedGaps?: LogGaps | undefined;
}

export type Entry =
  | Schema
  | RetiredId
  | Version
  | IdFloor
  /** Begins the log and every rewrite. A log without it has lost its first records. */
  | { readonly kind: "start" }
  | NextId
  | Config
  | Mode;

/** Stores an entry under its key, or removes the key if `entry` is null. */
export interface Change {
  readonly key: string;
  readonly entry: Entry | null;
}

export const keyOfId = (context: string, id: number): string => `id ${id} ${context}`;

export function keyOf(entry: Entry): string {
  switch (entry.kind) {
    case "schema":
    case "retired":
      return keyOfId(entry.context, entry.id);
    case "version":
      return `version ${entry.version} ${entry.subject}`;
    case "nextId":
      return `nextId ${entry.context}`;
    case "level":
    case "mode":
      return `${entry.kind} ${entry.scope}`;
    default:
      return entry.kind;
  }
}

export const put = (entry: Entry): Change => ({ key: keyOf(entry), entry });
export const remove = (entry: Entry): Change => ({ key: keyOf(entry), entry: null });

export const recordOf = ({ key, entry }: Change): StoredRecord => ({
  key: Buffer.from(KEY_PREFIX + key),
  value: entry && Buffer.from(JSON.stringify({ ...entry, format: FORMAT })),
});

const format = (value: unknown): boolean => value === FORMAT;
const ofId = { format, context: text, id: whole(1), fingerprint: text };
const madeIn = optional(text);
const entryShape = tagged("kind", {
  schema: object({
    ...ofId,
    guid: text,
    type: oneOf(...schemaTypes),
    text,
    references: list(object({ name: text, subject: text, version: whole(1) })),
    metadata: optional(isObject),
    ruleSet: optional(isObject),
    form: oneOf("text", "serialized"),
    formFingerprint: text,
  }),
  retired: object({
    ...ofId,
    ranges: optional(list(object({ first: whole(1), last: whole(1) }))),
    nameFilter: optional(text),
  }),
  version: object({ format, subject: text, version: whole(1), id: whole(1), isDeleted: flag, madeIn }),
  floor: object({
    format,
    floor: whole(1),
    clusterId: text,
    lossyEpoch: whole(-1),
    lostSince: nullable(whole(0)),
    acceptedGaps: optional(object({ logStart: whole(0), missingCount: whole(0) })),
  }),
  start: object({ format }),
  nextId: object({ format, context: text, nextId: whole(1), creator: optional(text) }),
  level: object({
    format,
    scope: text,
    level: oneOf(...compatibilityLevels),
    inheritsLevel: optional(flag),
    declared: optional(object({ namespace: text, replaced: optional(oneOf(...compatibilityLevels)) })),
    normalize: optional(flag),
    madeIn,
  }),
  mode: object({ format, scope: text, mode: oneOf(...registryModes), madeIn }),
});

const decoder = new TextDecoder();

/** "foreign": no registry wrote the record. "newer": a registry wrote it in a format that this version cannot read. */
export function readRecord({ key: keyBytes, value }: StoredRecord): Change | "foreign" | "newer" {
  const prefixed = decoder.decode(keyBytes);
  if (!prefixed.startsWith(KEY_PREFIX)) return "foreign";
  const key = prefixed.slice(KEY_PREFIX.length);
  if (value === null) return { key, entry: null };
  const entry = parseJsonAs<Entry>(decoder.decode(value), entryShape);
  return entry !== null && keyOf(entry) === key ? { key, entry } : "newer";
}
