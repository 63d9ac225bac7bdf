import { within } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { RegistryRequest } from "#contract/registry.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { BuiltInRegistry, hasBuiltInRegistry } from "./built-in-registry.ts";
import { RegistryApi, type SchemaVersion } from "./registry/registry-api.ts";
import { RegistrySession } from "./registry/registry-session.ts";
import type { RegistrySettings } from "./registry-settings.ts";
import { externalCatalog } from "./registry-client.ts";
import type { SchemaIds } from "./schema-ids.ts";
import { RECORD_PARTS, type RecordPart } from "./wire-format.ts";

const NAMED_IDS_MAX = 5;
/** Records without a schema do not depend on the registry, so its outage must not delay them for long. */
export const SUBJECT_TIMEOUT_MS = 5000;

export interface SubjectTarget {
  readonly topic: string;
  /** Must have connected. */
  readonly kafka: KafkaClient;
  /** Takes precedence over the built-in registry. */
  readonly external: RegistrySettings | null;
}

export interface SubjectWarning {
  readonly part: RecordPart;
  /** `no-id` and `other-id` occur only if the subject exists. */
  readonly kind: "no-id" | "other-id" | "no-subject" | "unchecked";
  readonly text: string;
}

/** Newest first. */
type Versions = AsyncGenerator<Pick<SchemaVersion, "id" | "guid">>;

/**
 * Compares the schema ids of records with the subjects of the topic to which they are written. Every writer of
 * existing bytes uses this check. A failure of the registry is only a warning too.
 */
export async function subjectWarnings(ids: SchemaIds, target: SubjectTarget): Promise<SubjectWarning[]> {
  const checks = RECORD_PARTS.flatMap((part) => [
    ids[part].has(null) ? checkWithoutId(part, target) : Promise.resolve(null),
    checkIds(part, new Set([...ids[part]].filter((id) => id !== null)), target),
  ]);
  return (await Promise.all(checks)).filter((warning) => warning !== null);
}

async function checkWithoutId(part: RecordPart, target: SubjectTarget): Promise<SubjectWarning | null> {
  const subject = `${target.topic}-${part}`;
  if (!(await hasSubject(subject, target))) return null;
  const text = `subject ${subject} exists, but ${part}s are written without a schema, which can stop consumers`;
  return { part, kind: "no-id", text };
}

async function hasSubject(subject: string, { kafka, external }: SubjectTarget): Promise<boolean> {
  if (external !== null) return externalCatalog({ settings: external, clock: kafka.clock }).hasSubject(subject);
  if (!hasBuiltInRegistry(kafka)) return false;
  const registry = new BuiltInRegistry(kafka);
  const exists = await within(kafka.clock, SUBJECT_TIMEOUT_MS, registry.hasSubject(subject));
  registry.close();
  return exists ?? false;
}

/** @param missing  Loses the ids that the subject has. */
async function checkIds(
  part: RecordPart,
  missing: SchemaIds[RecordPart],
  { topic, kafka, external }: SubjectTarget,
): Promise<SubjectWarning | null> {
  if (missing.size === 0) return null;
  const subject = `${topic}-${part}`;
  const versions = external === null ? builtInVersions(kafka, subject) : externalVersions(external, subject);
  let kind: SubjectWarning["kind"] = "no-subject";
  try {
    for await (const { id, guid } of versions) {
      kind = "other-id";
      missing.delete(id);
      if (guid !== undefined) missing.delete(guid);
      if (missing.size === 0) return null;
    }
    return { part, kind, text: `subject ${subject} lacks ${idsText(missing)}, so consumers may reject the records` };
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    const text = `cannot check whether subject ${subject} has ${idsText(missing)}: ${error.message}`;
    return { part, kind: "unchecked", text };
  }
}

function idsText(ids: SchemaIds[RecordPart]): string {
  const more = ids.size > NAMED_IDS_MAX ? ` and ${ids.size - NAMED_IDS_MAX} more` : "";
  return `schema ${ids.size === 1 ? "id" : "ids"} ${[...ids].slice(0, NAMED_IDS_MAX).join(", ")}${more}`;
}

async function* externalVersions(settings: RegistrySettings, subject: string): Versions {
  const session = new RegistrySession({ name: settings.url, endpoints: [settings] });
  try {
    const registry = new RegistryApi(session);
    for (const version of (await registry.versions(subject)).toReversed())
      yield await registry.version(subject, version);
  } finally {
    session.close();
  }
}

async function* builtInVersions(kafka: KafkaClient, name: string): Versions {
  if (!hasBuiltInRegistry(kafka)) {
    throw new TidemarkError("REFUSED", "the cluster has no schema registry; name one with --schema-registry");
  }
  const registry = new BuiltInRegistry(kafka);
  const find = async <Body>(request: RegistryRequest): Promise<Body | null> => {
    const response = await registry.ask(request);
    if (response.ok) return response.body as Body;
    if (response.status === 404) return null;
    throw new TidemarkError("REFUSED", response.message);
  };
  try {
    const subject = await registry.withContext(name);
    const versions = (await find<number[]>({ operation: "listVersions", subject })) ?? [];
    for (const version of versions.toReversed()) {
      const found = await find<SchemaVersion>({ operation: "getVersion", subject, version });
      if (found !== null) yield found;
    }
  } finally {
    registry.close();
  }
}
