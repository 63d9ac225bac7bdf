import type { RequestOf, VersionBody } from "#contract/registry.ts";
import type { Schema, Version } from "./entries.ts";
import {
  authorize,
  type Execution,
  grantingSubject,
  type Outcome,
  page,
  requireVersion,
  schemaBody,
  schemaOf,
  versionBody,
} from "./execution.ts";
import type { RegistryState } from "./registry-state.ts";
import { reject, rejectLost, rejectSubject } from "./rejection.ts";
import { covers } from "./retired-ids.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  isSubject,
  nameOf,
  prefixFilter,
  prefixOf,
  scopeOf,
  subjectOf,
} from "./subjects.ts";

/** The leader encodes a response in one step, which delays its other clients. */
const LISTED_CHARACTERS_MAX = 16 * 1024 * 1024;
/** The field names, numbers and GUID of a listed version. */
const LISTED_VERSION_CHARACTERS = 90;
/** For the list that a broker caches with a schema. A caller of another subject only misses the cache. */
const CACHED_SUBJECTS_MAX = 100;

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
  if (state.mayLackSchemas) rejectLost(`Schema ${name}`);
  return reject("schemaNotFound", `Schema ${name} not found`);
}

/**
 * The schemas that an id can mean. A subject without a context selects the contexts in which it has the id, and the
 * default context takes precedence. The result must not depend on the caller, because brokers cache it for all callers.
 */
function schemasOfId(state: RegistryState, id: number, given: string): { schemas: Schema[]; isAmbiguous: boolean } {
  const inContextOf = (subject: string): Schema[] => {
    const found = state.byId(contextOf(subject), id);
    return found?.kind === "schema" ? [found] : [];
  };
  const ofSubject = (subject: string): Schema[] =>
    inContextOf(subject).filter((schema) => state.versionsOf(schema).some((one) => one.subject === subject));
  const scope = scopeOf(given);
  const others = state.qualifiedSubjects(given);
  if (ofSubject(scope).length > 0) return { schemas: inContextOf(scope), isAmbiguous: false };
  const schemas = others.flatMap(ofSubject);
  if (schemas.length > 0) return { schemas, isAmbiguous: schemas.some(({ guid }) => guid !== schemas[0]!.guid) };
  // The subject's own schema may be deleted, lost or not copied yet. The default context's would then be unrelated.
  const isOnlyElsewhere = others.length > 0 && !state.hasSubject(scope);
  return { schemas: inContextOf(scope), isAmbiguous: isOnlyElsewhere || covers(state.formerSubject(given), id) };
}

function readableId(
  execution: Execution,
  { id, subject = "" }: { id: number; subject?: string | undefined },
): Readable {
  const { state } = execution;
  const { schemas, isAmbiguous } = schemasOfId(state, id, subject);
  if (schemas.length === 0 && state.byId(contextOf(subject), id)?.kind === "retired") {
    reject("schemaNotFound", `Schema ${id} not found`);
  }
  const readable = firstReadable(execution, schemas, id);
  if (!isAmbiguous) return readable;
  // After a 404, some clients ask again without the subject.
  const problem = `Subject '${subject}' does not determine the context of schema ${id}`;
  return reject("notPermitted", `${problem}; add /contexts/.NAME to the registry's URL.`);
}

async function schemaOutcome(
  execution: Execution,
  { schema, subject }: Readable,
  request: Pick<RequestOf<"getById">, "subject" | "format">,
): Promise<Outcome> {
  const versions = execution.state.versionsOf(schema).slice(0, CACHED_SUBJECTS_MAX);
  const subjects = distinct([subject, ...versions.map((version) => version.subject)]);
  const creators = subjects.map((one) => execution.state.creatorOf(one) ?? null);
  const forCache = { subjects, ...(creators.some((one) => one !== null) && { creators }) };
  const body = await schemaBody(execution, schema, request.format);
  if (schema.context === DEFAULT_CONTEXT) return { body, ...forCache };
  // A client that does not know the context would take the references from the default context.
  const qualified = (name: string): string => (name.startsWith(":.") ? name : prefixOf(schema.context) + name);
  const references = body.references?.map((reference) => ({ ...reference, subject: qualified(reference.subject) }));
  const name = nameOf(request.subject ?? "");
  return { body: { ...(name !== "" && { subject: qualified(name) }), ...body, references }, ...forCache };
}

export const getById = (execution: Execution, request: RequestOf<"getById">): Promise<Outcome> =>
  schemaOutcome(execution, readableId(execution, request), request);

export function getByGuid(execution: Execution, { guid, format }: RequestOf<"getByGuid">): Promise<Outcome> {
  const rank = ({ context }: Schema): number => (context === DEFAULT_CONTEXT ? 0 : 1);
  const schemas = execution.state.byGuid(guid.toLowerCase()).toSorted((one, other) => rank(one) - rank(other));
  return schemaOutcome(execution, firstReadable(execution, schemas, guid), { format });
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
  let characters = 0;
  const count = (more: number): void => {
    characters += more;
    if (characters <= LISTED_CHARACTERS_MAX) return;
    reject("notPermitted", "The list has more than 16 MiB of schemas; request parts of it with offset and limit.");
  };
  // After a loss is accepted, a version without its schema must not fail the whole list.
  const isListed = ({ subject, id }: Version): boolean =>
    state.mayLackSchemas || state.byId(contextOf(subject), id)?.kind === "schema";
  const listed = page(versions.filter(isListed), request).map((version) => {
    const schema = schemaOf(state, version);
    count(LISTED_VERSION_CHARACTERS + version.subject.length + state.jsonLength(schema));
    return { version, schema };
  });
  const body: VersionBody[] = [];
  for (const { version, schema } of listed) {
    const item = versionBody(version, await schemaBody(execution, schema));
    // A descriptor is listed as text, whose length is known only now.
    count(item.schema.length - schema.text.length);
    body.push(item);
  }
  return { body };
}

/** Includes the contexts in which a subject has only settings. */
export function listContexts(execution: Execution, request: RequestOf<"listContexts">): Outcome {
  const contexts = new Set([DEFAULT_CONTEXT]);
  for (const entry of execution.state.entries.values()) {
    const scope = entry.kind === "version" ? entry.subject : "scope" in entry ? entry.scope : "";
    const context = contextOf(scope);
    if (!contexts.has(context) && isSubject(scope) && execution.access.sees(scope)) contexts.add(context);
  }
  return { body: page([...contexts].sort(), request) };
}
