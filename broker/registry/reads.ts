import type { RequestOf, VersionBody } from "#contract/registry.ts";
import type { Schema, Version } from "./entries.ts";
import {
  authorize,
  type Execution,
  grantingSubject,
  type Outcome,
  requireVersion,
  schemaBody,
  schemaOf,
  versionBody,
} from "./execution.ts";
import { reject, rejectLost, rejectSubject } from "./rejection.ts";
import { contextOf, DEFAULT_CONTEXT, prefixFilter, scopeOf, subjectOf } from "./subjects.ts";

/** The leader encodes a response in one step, which delays its other clients. */
const LISTED_CHARACTERS_MAX = 16 * 1024 * 1024;
/** For the list that a broker caches with a schema. A caller of another subject only misses the cache. */
const CACHED_SUBJECTS_MAX = 100;

function page<Item>(items: readonly Item[], of: { offset?: number | undefined; limit?: number | undefined }): Item[] {
  const { offset = 0, limit = -1 } = of;
  const start = Math.max(0, offset);
  return items.slice(start, limit < 0 ? undefined : start + limit);
}

const distinct = <Item>(items: Iterable<Item>): Item[] => [...new Set(items)];

export async function getVersion(execution: Execution, request: RequestOf<"getVersion">): Promise<Outcome> {
  const { state } = execution;
  const subject = subjectOf(request.subject);
  const named = request.version === "latest" ? undefined : state.version(subject, request.version);
  // A reference grants access to one version, and must reveal nothing else of its subject.
  const isVisible = named !== undefined && (request.deleted === true || !named.isDeleted);
  if (!isVisible || grantingSubject(execution, [named]) === undefined) authorize(execution, "Describe", subject);
  const version = requireVersion(state, { ...request, subject });
  return { body: versionBody(version, await schemaBody(execution, schemaOf(state, version), request.format)) };
}

export function listReferrers(execution: Execution, request: RequestOf<"listReferrers">): Outcome {
  const { state, access } = execution;
  const subject = subjectOf(request.subject);
  authorize(execution, "Describe", subject);
  const ids = state
    .referrersOf(requireVersion(state, { subject, version: request.version, deleted: request.version !== "latest" }))
    .filter((schema) => state.versionsOf(schema).some((one) => !one.isDeleted && access.sees(one.subject)))
    .map(({ id }) => id);
  return {
    body: page(
      distinct(ids).sort((one, other) => one - other),
      request,
    ),
  };
}

interface Readable {
  readonly schema: Schema;
  readonly subject: string;
}

/** A schema that the caller may not read gets the same error as one that does not exist. */
function firstReadable(execution: Execution, schemas: readonly Schema[], name: number | string): Readable {
  const { state } = execution;
  for (const schema of schemas) {
    const subject = grantingSubject(execution, state.versionsOf(schema));
    if (subject !== undefined) return { schema, subject };
  }
  const { floor } = state;
  if (floor !== undefined && floor.lostSince !== null) rejectLost(`Schema ${name}`);
  return reject("schemaNotFound", `Schema ${name} not found`);
}

function readableId(execution: Execution, { id, subject }: { id: number; subject?: string | undefined }): Readable {
  const found = execution.state.byId(contextOf(scopeOf(subject)), id);
  if (found?.kind === "retired") reject("schemaNotFound", `Schema ${id} not found`);
  return firstReadable(execution, found === undefined ? [] : [found], id);
}

async function schemaOutcome(execution: Execution, { schema, subject }: Readable, format?: string): Promise<Outcome> {
  const versions = execution.state.versionsOf(schema).slice(0, CACHED_SUBJECTS_MAX);
  const subjects = distinct([subject, ...versions.map((version) => version.subject)]);
  return { body: await schemaBody(execution, schema, format), subjects };
}

export const getById = (execution: Execution, request: RequestOf<"getById">): Promise<Outcome> =>
  schemaOutcome(execution, readableId(execution, request), request.format);

export function getByGuid(execution: Execution, { guid, format }: RequestOf<"getByGuid">): Promise<Outcome> {
  const schemas = execution.state.byGuid(guid.toLowerCase());
  return schemaOutcome(execution, firstReadable(execution, schemas, guid), format);
}

function visibleVersionsOfId(
  execution: Execution,
  request: RequestOf<"listSubjectsOfId" | "listVersionsOfId">,
): Version[] {
  return execution.state
    .versionsOf(readableId(execution, request).schema)
    .filter(({ subject, isDeleted }) => (request.deleted === true || !isDeleted) && execution.access.sees(subject))
    .sort((one, other) => (one.subject === other.subject ? one.version - other.version : order(one, other)));
}

const order = (one: Version, other: Version): number => (one.subject < other.subject ? -1 : 1);

export const listSubjectsOfId = (execution: Execution, request: RequestOf<"listSubjectsOfId">): Outcome => ({
  body: page(distinct(visibleVersionsOfId(execution, request).map(({ subject }) => subject)), request),
});

export const listVersionsOfId = (execution: Execution, request: RequestOf<"listVersionsOfId">): Outcome => ({
  body: page(visibleVersionsOfId(execution, request), request).map(({ subject, version }) => ({ subject, version })),
});

function visibleSubjects({ state, access }: Execution, prefix?: string): string[] {
  const subjects = state.subjects().filter(prefixFilter(prefix));
  return [...subjects.filter((subject) => access.sees(subject))].sort();
}

export function listSubjects(execution: Execution, request: RequestOf<"listSubjects">): Outcome {
  const isListed = (subject: string): boolean => {
    const isLive = execution.state.versions(subject).length > 0;
    return request.deletedOnly === true ? !isLive : isLive || request.deleted === true;
  };
  return { body: page(visibleSubjects(execution, request.subjectPrefix).filter(isListed), request) };
}

export function listVersions(execution: Execution, request: RequestOf<"listVersions">): Outcome {
  const subject = subjectOf(request.subject);
  authorize(execution, "Describe", subject);
  const { deleted = false, deletedOnly = false } = request;
  const versions = execution.state.versions(subject, { deleted: deleted || deletedOnly });
  if (versions.length === 0) rejectSubject(subject);
  const listed = versions.filter(({ isDeleted }) => isDeleted || !deletedOnly);
  return { body: page(listed, request).map(({ version }) => version) };
}

export async function listSchemas(execution: Execution, request: RequestOf<"listSchemas">): Promise<Outcome> {
  const { state } = execution;
  const versions = visibleSubjects(execution, request.subjectPrefix).flatMap((subject) =>
    state.versions(subject, request).slice(request.latestOnly === true ? -1 : 0),
  );
  const listed = page(versions, request).map((version) => ({ version, schema: schemaOf(state, version) }));
  const body: VersionBody[] = [];
  let characters = 0;
  for (const { version, schema } of listed) {
    const item = versionBody(version, await schemaBody(execution, schema));
    // A schema is stored once, but its references and metadata are listed with each of its versions.
    characters += JSON.stringify(item).length;
    if (characters > LISTED_CHARACTERS_MAX) {
      reject("notPermitted", "The list has more than 16 MiB of schemas; request parts of it with offset and limit.");
    }
    body.push(item);
  }
  return { body };
}

export const listContexts = (execution: Execution, request: RequestOf<"listContexts">): Outcome => ({
  body: page(distinct([DEFAULT_CONTEXT, ...visibleSubjects(execution).map(contextOf)]).sort(), request),
});
