import { object } from "#base/shape.ts";
import { maxSchemaId, type RegistryRequest, type SchemaBody, type VersionBody } from "#contract/registry.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { FORMATS, inContextOf, topicOfSubject, withoutContext } from "../../../client/schemas/registered-schema.ts";
import type { InputOf, OutputOf } from "../../api/api.ts";
import { isProblemError, ProblemError } from "../../api/problem.ts";
import { type SchemaView, SUBJECTS_PER_PAGE, type SubjectSummary, type SubjectVersion } from "../../api/schemas.ts";
import { denied } from "../authorization.ts";
import { countUpTo, listUpTo, textUpTo } from "../input-checks.ts";
import { viewerRegistry } from "../records/resources.ts";
import { query, type RequestContext, type Route } from "../route.ts";

/** The response for a summary has a schema's whole text. */
const CONCURRENT_SUMMARIES_MAX = 10;
const GUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** @throws ProblemError for an error of the registry. */
async function ask<Body>({ viewer, signal }: RequestContext, request: RegistryRequest): Promise<Body> {
  signal.throwIfAborted();
  const response = await viewer.instance(viewerRegistry).registry.ask(request);
  if (response.ok) return response.body as Body;
  const { status, message } = response;
  if (status >= 500) throw new ProblemError({ kind: "unavailable", message });
  if (status !== 403) throw new ProblemError({ kind: status === 404 ? "not-found" : "invalid", message });
  const subject = "subject" in request && !("id" in request) ? (request.subject ?? "") : "";
  const name = topicOfSubject(subject) ?? withoutContext(subject);
  throw topicNameProblem(name) === null
    ? denied(viewer, { operation: "DESCRIBE", resource: "topic", name })
    : new ProblemError({ kind: "denied", message });
}

/** For `catch`: returns `fallback` if the registry does not have what was requested. */
const ifMissing =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (isProblemError(error) && error.problem.kind === "not-found") return fallback;
    throw error;
  };

const viewOf = ({ schemaType, schema, references = [] }: SchemaBody, subject: string): SchemaView => ({
  format: FORMATS.get(schemaType) ?? schemaType,
  text: schema,
  references: references.map((reference) => ({ ...reference, subject: inContextOf(subject, reference.subject) })),
});

async function levelOf(subject: string, context: RequestContext): Promise<string> {
  const request = { operation: "getConfig", subject, defaultToGlobal: true } as const;
  return (await ask<{ compatibilityLevel: string }>(context, request)).compatibilityLevel;
}

async function summaryOf(subject: string, context: RequestContext): Promise<SubjectSummary> {
  const [latest, level] = await Promise.all([
    ask<VersionBody>(context, { operation: "getVersion", subject, version: "latest" }),
    levelOf(subject, context),
  ]);
  return { subject, format: viewOf(latest, subject).format, latestVersion: latest.version, level };
}

async function summaries({ subjects }: InputOf<"schemas.summaries">, context: RequestContext) {
  const found: (SubjectSummary | null)[] = [];
  for (let at = 0; at < subjects.length; at += CONCURRENT_SUMMARIES_MAX) {
    const some = subjects.slice(at, at + CONCURRENT_SUMMARIES_MAX);
    found.push(...(await Promise.all(some.map((subject) => summaryOf(subject, context).catch(ifMissing(null))))));
  }
  return found.filter((summary) => summary !== null);
}

async function describeSubject({ subject }: InputOf<"schemas.subject">, context: RequestContext) {
  const versions = await ask<number[]>(context, { operation: "listVersions", subject, deleted: true });
  const [live, level] = await Promise.all([
    ask<number[]>(context, { operation: "listVersions", subject }).catch(ifMissing([])),
    levelOf(subject, context),
  ]);
  const liveSet = new Set<number>(live);
  const deletedVersions = versions.filter((version) => !liveSet.has(version));
  return { versions, deletedVersions, level, topic: topicOfSubject(subject) };
}

async function describeVersion({ subject, version }: SubjectVersion, context: RequestContext) {
  const body = await ask<VersionBody>(context, { operation: "getVersion", subject, version, deleted: true });
  return { ...viewOf(body, subject), subject, version, id: body.id };
}

async function find(input: InputOf<"schemas.find">, context: RequestContext): Promise<OutputOf<"schemas.find">> {
  if (GUID.test(input.id)) {
    return { ...viewOf(await ask(context, { operation: "getByGuid", guid: input.id }), ""), versions: [] };
  }
  const id = Number(input.id);
  if (!/^[1-9]\d*$/.test(input.id) || id > maxSchemaId) {
    throw new ProblemError({ kind: "invalid", message: "a schema id must be a positive 32-bit number or a GUID" });
  }
  const subject = await context.viewer.instance(viewerRegistry).registry.withContext(input.subject);
  const body = await ask<SchemaBody>(context, { operation: "getById", id, subject });
  const versions = await ask<SubjectVersion[]>(context, { operation: "listVersionsOfId", id, subject, deleted: true });
  return { ...viewOf(body, versions[0]?.subject ?? ""), versions };
}

const subject = textUpTo(1024);

export const schemasRoutes: readonly Route[] = [
  query("schemas.subjects", object({ prefix: subject }), ({ prefix }, context) =>
    ask(context, { operation: "listSubjects", subjectPrefix: prefix || undefined }),
  ),
  query("schemas.summaries", object({ subjects: listUpTo(SUBJECTS_PER_PAGE, subject) }), summaries),
  query("schemas.subject", object({ subject }), describeSubject),
  query("schemas.version", object({ subject, version: countUpTo(maxSchemaId) }), describeVersion),
  query("schemas.find", object({ id: textUpTo(1024), subject }), find),
];
