import { TidemarkError } from "#base/errors.ts";
import type { JsonObject } from "#contract/registry.ts";
import { NOT_FOUND, type RegistryApi, type SchemaVersion, unless, type VersionName } from "./registry-api.ts";
import { inContextOf } from "../registered-schema.ts";
import { readEach } from "./read-each.ts";

export interface StoredVersion extends SchemaVersion {
  readonly isDeleted: boolean;
}

export interface Settings {
  readonly config: JsonObject | null;
  readonly mode: string | null;
}

/** Each subject's versions in ascending order, including the soft-deleted ones. */
export type Snapshot = ReadonlyMap<string, readonly StoredVersion[]>;

export const keyOf = ({ subject, version }: VersionName): string => `${version} ${subject}`;

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true)
    throw new TidemarkError("REFUSED", "the copy was interrupted; run it again to continue");
}

/** The search for an id ends after this many unused ids in a row. */
const UNUSED_IDS_MAX = 1000;
const SEARCH_STEP = 50;

async function readVersions(
  registry: RegistryApi,
  subject: string,
): Promise<{ found: StoredVersion[]; hidden: VersionName[] }> {
  // In this order, a version that is registered between the two requests is not taken for a deleted one.
  const all = await registry.versions(subject, { deleted: true });
  const live = new Set(all.length === 0 ? [] : await registry.versions(subject));
  const [found, hidden]: [StoredVersion[], VersionName[]] = [[], []];
  for (const version of all) {
    const read = await unless(NOT_FOUND, registry.version(subject, version, { deleted: true }));
    if (read !== null) found.push({ ...read, isDeleted: !live.has(version) });
    else if ((await registry.versions(subject, { deleted: true })).includes(version)) hidden.push({ subject, version });
  }
  return { found, hidden };
}

/** Apicurio lists soft-deleted versions, but returns their schemas only by id. Its ids count from 1. */
async function searchIds(
  registry: RegistryApi,
  hidden: readonly VersionName[],
  signal: AbortSignal | undefined,
): Promise<StoredVersion[]> {
  const missing = new Map(hidden.map((name) => [keyOf(name), name]));
  const found: StoredVersion[] = [];
  for (let first = 1, lastUsed = 0; missing.size > 0 && first <= lastUsed + UNUSED_IDS_MAX; first += SEARCH_STEP) {
    throwIfAborted(signal);
    const ids = Array.from({ length: SEARCH_STEP }, (_, index) => first + index);
    const users = await readEach(ids, (id) => registry.versionsOfId(id, null));
    for (const [index, id] of ids.entries()) {
      for (const { subject, version } of users[index]!) {
        lastUsed = id;
        if (!missing.delete(keyOf({ subject, version }))) continue;
        found.push({ subject, version, id, ...(await registry.schemaById(id, null)), isDeleted: true });
      }
    }
  }
  const [lost] = missing.values();
  if (lost === undefined) return found;
  const problem = `${lost.subject} version ${lost.version} is listed, but cannot be read`;
  throw new TidemarkError("REFUSED", `${registry.name}: ${problem}; if it is not needed, delete it permanently`);
}

export async function readSnapshot(
  registry: RegistryApi,
  subjects: readonly string[],
  signal?: AbortSignal,
): Promise<Snapshot> {
  const read = await readEach(subjects, (subject) => {
    throwIfAborted(signal);
    return readVersions(registry, subject);
  });
  const snapshot = new Map(subjects.map((subject, index) => [subject, read[index]!.found]));
  const hidden = read.flatMap((one) => one.hidden);
  for (const version of await searchIds(registry, hidden, signal)) snapshot.get(version.subject)!.push(version);
  for (const versions of snapshot.values()) versions.sort((a, b) => a.version - b.version);
  return snapshot;
}

/** Also reads the subjects that these subjects reference, directly or not. */
export async function readWithReferences(
  registry: RegistryApi,
  subjects: readonly string[],
  signal: AbortSignal | undefined,
): Promise<Snapshot> {
  const snapshot = new Map<string, readonly StoredVersion[]>();
  for (let unread = subjects; unread.length > 0;) {
    const read = await readSnapshot(registry, unread, signal);
    for (const [subject, versions] of read) snapshot.set(subject, versions);
    const referenced = [...read.values()]
      .flat()
      .flatMap(({ subject, references }) => references.map((reference) => inContextOf(subject, reference.subject)));
    unread = [...new Set(referenced)].filter((subject) => !snapshot.has(subject));
  }
  return snapshot;
}

/** By subject or context; the key null has the global settings. */
export async function readSettings(
  registry: RegistryApi,
  scopes: readonly (string | null)[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string | null, Settings>> {
  const entries = await readEach(scopes, async (scope) => {
    throwIfAborted(signal);
    return [scope, { config: await registry.config(scope), mode: await registry.mode(scope) }] as const;
  });
  return new Map(entries);
}

/** Every version follows the versions that it references, and the earlier versions of its subject. */
export function inImportOrder(snapshot: Snapshot): StoredVersion[] {
  const ordered: StoredVersion[] = [];
  const visitedCounts = new Map<string, number>();
  const visitUpTo = (subject: string, last: number): void => {
    for (;;) {
      const index = visitedCounts.get(subject) ?? 0;
      const version = snapshot.get(subject)?.[index];
      if (version === undefined || version.version > last) return;
      visitedCounts.set(subject, index + 1);
      for (const reference of version.references) {
        visitUpTo(inContextOf(subject, reference.subject), reference.version < 0 ? Infinity : reference.version);
      }
      ordered.push(version);
    }
  };
  for (const subject of snapshot.keys()) visitUpTo(subject, Infinity);
  return ordered;
}
