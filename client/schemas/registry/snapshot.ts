import { TidemarkError } from "#base/errors.ts";
import type { JsonObject } from "#contract/registry.ts";
import { NOT_FOUND, type RegistryApi, type SchemaVersion, unless } from "./registry-api.ts";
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

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true)
    throw new TidemarkError("REFUSED", "the copy was interrupted; run it again to continue");
}

async function readVersions(registry: RegistryApi, subject: string): Promise<StoredVersion[]> {
  // In this order, a version that is registered between the two requests is not taken for a deleted one.
  const all = await registry.versions(subject, { deleted: true });
  const live = new Set(all.length === 0 ? [] : await registry.versions(subject));
  const versions: StoredVersion[] = [];
  for (const number of all) {
    const version = await unless(NOT_FOUND, registry.version(subject, number, { deleted: true }));
    if (version !== null) versions.push({ ...version, isDeleted: !live.has(number) });
    else if ((await registry.versions(subject, { deleted: true })).includes(number)) {
      throw new TidemarkError("REFUSED", `${registry.name}: ${subject} version ${number} is listed, but not found`);
    }
  }
  return versions;
}

export async function readSnapshot(
  registry: RegistryApi,
  subjects: readonly string[],
  signal: AbortSignal | undefined,
): Promise<Snapshot> {
  const entries = await readEach(subjects, async (subject) => {
    throwIfAborted(signal);
    return [subject, await readVersions(registry, subject)] as const;
  });
  return new Map(entries);
}

/** Also reads the subjects that these subjects reference, directly or not. */
export async function readWithReferences(
  registry: RegistryApi,
  subjects: readonly string[],
  signal: AbortSignal | undefined,
): Promise<Snapshot> {
  const snapshot = new Map<string, readonly StoredVersion[]>();
  for (let unread = subjects; unread.length > 0; ) {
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
