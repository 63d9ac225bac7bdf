import { maxSchemaId, RegistryErrorCode, type RequestOf } from "#contract/registry.ts";
import { type Change, put, remove, type Schema, type Version } from "./entries.ts";
import {
  authorize,
  authorizeCluster,
  type Execution,
  grantingSubject,
  madeInOf,
  type Outcome,
  requireWritable,
  run,
  schemaBody,
  schemaOf,
  sourceOf,
  versionBody,
} from "./execution.ts";
import { afterImport, issueId } from "./ids.ts";
import type { RegistryState } from "./registry-state.ts";
import { Rejection, reject, rejectSubject, rejectVersion } from "./rejection.ts";
import { isInRetiredRange } from "./retired-ids.ts";
import { subjectOf } from "./subjects.ts";
import {
  findVersion,
  guidOf,
  hasSameDefinitions,
  isSameSchema,
  type SchemaContent,
  type Submission,
  submit,
} from "./submission.ts";

type Registration = RequestOf<"register">;

/** A version and its schema, with the changes that store them. */
interface Registered {
  readonly version: Version;
  readonly schema: Schema;
  readonly changes: readonly Change[];
}

const GUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export async function lookUp(execution: Execution, request: RequestOf<"lookUp">): Promise<Outcome> {
  const { state, access } = execution;
  const named = subjectOf(request.subject);
  authorize(execution, "Describe", named);
  // A deserializer that got a schema from another context looks up its version without naming that context.
  const others = state.hasSubject(named)
    ? []
    : state.qualifiedSubjects(request.subject).filter((one) => access.sees(one));
  const subject = others.length === 1 ? others[0]! : named;
  if (state.versions(subject, request).length === 0) rejectSubject(subject);
  const version = findVersion(state, await submit(execution, subject, request), request);
  if (version === undefined) reject("schemaNotFound", "Schema not found");
  return { body: versionBody(version, await schemaBody(execution, schemaOf(state, version), request.format)) };
}

export async function checkCompatibility(
  execution: Execution,
  request: RequestOf<"checkCompatibility">,
): Promise<Outcome> {
  const subject = subjectOf(request.subject);
  authorize(execution, "Describe", subject);
  const live = execution.state.versions(subject);
  const named = request.version === "latest" ? live.slice(-1) : live.filter((one) => one.version === request.version);
  if (typeof request.version === "number" && named.length === 0) rejectVersion(request.version);
  let messages: readonly string[];
  try {
    const submission = await submit(execution, subject, request);
    // Without a version, the check predicts a registration, which finds an existing version first.
    const exists = findVersion(execution.state, submission) !== undefined;
    if (!exists && submission.violation !== null) reject("invalidSchema", submission.violation);
    const versions = request.version !== undefined ? named : exists ? [] : live;
    messages = await incompatibilities(execution, submission, versions);
  } catch (error) {
    const isInvalid = error instanceof Rejection && error.failure.code === RegistryErrorCode.invalidSchema;
    if (!isInvalid || request.verbose !== true) throw error;
    messages = [error.message];
  }
  return { body: { is_compatible: messages.length === 0, ...(request.verbose === true && { messages }) } };
}

async function incompatibilities(
  execution: Execution,
  submission: Submission,
  ascending: readonly Version[],
): Promise<readonly string[]> {
  const { state } = execution;
  const { subject, source } = submission;
  const level = state.level(subject);
  if (level === "NONE" || ascending.length === 0) return [];
  const versions = (level.endsWith("_TRANSITIVE") ? ascending.toReversed() : ascending.slice(-1)).map((one) => ({
    version: one.version,
    schema: sourceOf(state, schemaOf(state, one)),
  }));
  const directions = { backward: !level.startsWith("FORWARD"), forward: !level.startsWith("BACKWARD") };
  // A subject's versions can differ in their units and integer types. No new schema could then match all of them.
  const valuesVersion = findVersion(state, submission) === undefined ? versions[0]!.version : undefined;
  return run(execution, { kind: "compare", schema: source, versions, ...directions, valuesVersion });
}

/** The outcome of a registration that changes nothing, or null. It does not have to wait for other changes. */
export async function repeatedRegistration(execution: Execution, request: Registration): Promise<Outcome | null> {
  if (request.schema.id !== undefined) return null;
  const existing = existingVersion(execution.state, await submitted(execution, request), request);
  // Another namespace may have created the subject while the schema was parsed.
  if (existing === null || !execution.access.sees(existing.version.subject, "Write")) return null;
  return outcomeOf(execution, existing, request);
}

/** The state must not change until the promise settles. */
export async function register(execution: Execution, request: Registration): Promise<Outcome> {
  const { state } = execution;
  const submission = await submitted(execution, request);
  const { id } = request.schema;
  const registered =
    id !== undefined && state.mode(submission.subject) === "IMPORT"
      ? imported(execution, submission, { ...request.schema, id })
      : (existingVersion(state, submission, request) ?? (await added(execution, submission, request)));
  return outcomeOf(execution, registered, request);
}

function submitted(execution: Execution, request: Registration): Promise<Submission> {
  const subject = subjectOf(request.subject);
  authorize(execution, "Write", subject);
  return submit(execution, subject, request);
}

async function outcomeOf(execution: Execution, of: Registered, { format }: Registration): Promise<Outcome> {
  return { body: versionBody(of.version, await schemaBody(execution, of.schema, format)), changes: of.changes };
}

function existingVersion(state: RegistryState, submission: Submission, request: Registration): Registered | null {
  const version = findVersion(state, submission);
  if (version === undefined) return null;
  const { id = version.id, version: number = version.version } = request.schema;
  const isAsRequested = id === version.id && number === version.version;
  return isAsRequested ? { version, schema: schemaOf(state, version), changes: [] } : null;
}

const lastVersion = (state: RegistryState, subject: string): number =>
  state.versions(subject, { deleted: true }).at(-1)?.version ?? 0;

function nextVersion(state: RegistryState, subject: string): number {
  let last = lastVersion(state, subject);
  // A lost version may still be referenced. Another schema with its number would change what the referrer's id names.
  while (state.referrersOf({ subject, version: last + 1 }).length > 0) last++;
  return last < maxSchemaId ? last + 1 : reject("invalidVersion", `Subject ${subject} has used all version numbers.`);
}

async function added(execution: Execution, submission: Submission, request: Registration): Promise<Registered> {
  const { state } = execution;
  const { subject, content, violation } = submission;
  requireWritable(execution, subject);
  if (state.mode(subject) === "IMPORT") {
    reject("notPermitted", `Subject ${subject} is in import mode; specify an id, or set the mode READWRITE.`);
  }
  if (request.schema.id !== undefined) {
    reject("notPermitted", `Subject ${subject} is not in import mode; omit the id, or set the mode IMPORT.`);
  }
  if (content.ruleSet !== undefined) reject("invalidRuleSet", "Rules are not supported; remove ruleSet.");
  if (violation !== null) reject("invalidSchema", violation);
  if (request.afterVersion !== undefined && request.afterVersion !== lastVersion(state, subject)) {
    reject("notPermitted", `The versions of subject ${subject} have changed; retry.`);
  }
  const number = nextVersion(state, subject);
  if ((request.schema.version ?? number) !== number) {
    reject("invalidSchema", `Version is not one more than previous version; specify ${number}, or omit the version.`);
  }
  const live = state.versions(subject);
  const messages = await incompatibilities(execution, submission, live);
  if (messages.length > 0) {
    const problem = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`;
    reject("incompatible", `${problem} (compatibility level ${state.level(subject)}): ${messages.join(" ")}`);
  }
  // A new version must not drop the imported rules by which producers encrypt fields.
  const latest = live.slice(-1).map((one) => schemaOf(state, one))[0];
  const inherited = { metadata: content.metadata ?? latest?.metadata, ruleSet: latest?.ruleSet };
  const { schema, changes } = schemaFor(execution, submission, { ...content, ...inherited });
  const madeIn = madeInOf(execution, "Write", subject);
  const version: Version = { kind: "version", subject, version: number, id: schema.id, isDeleted: false, madeIn };
  // The new version replaces the soft-deleted versions of the same schema.
  const replaced = state
    .versionsOf(schema)
    .filter((one) => one.subject === subject && one.isDeleted && state.referrersOf(one).length === 0);
  return { version, schema, changes: [...changes, put(version), ...replaced.map(remove)] };
}

function schemaFor(execution: Execution, submission: Submission, content: SchemaContent): Omit<Registered, "version"> {
  const { state, nowMs } = execution;
  const same = state
    .byFingerprint(content.fingerprint)
    .filter((schema) => isSameSchema(schema, content) && hasSameDefinitions(submission, schema));
  // Another tenant's text can have comments and options that the submitted text lacks.
  const known =
    same.find(({ text }) => text === content.text) ??
    same.find((schema) => grantingSubject(execution, state.versionsOf(schema)) !== undefined);
  if (known !== undefined) return { schema: known, changes: [] };
  const { id, change } = issueId(state, content.context, nowMs, execution.access.principal);
  const schema: Schema = { kind: "schema", id, guid: guidOf(state, content), ...content };
  return { schema, changes: [change, put(schema)] };
}

/** Keeps the source's id, version, GUID and text, and checks no compatibility. It can be repeated. */
function imported(
  execution: Execution,
  submission: Submission,
  given: Registration["schema"] & { readonly id: number },
): Registered {
  const { state, nowMs } = execution;
  authorizeCluster(execution, "import schemas");
  const { subject, source, content: canonical } = submission;
  const { id } = given;
  const content = { ...canonical, text: source.text };
  const taken = state.byId(content.context, id);
  const isKnown = taken !== undefined && taken.fingerprint !== "";
  if (!isKnown && isInRetiredRange(state, content.context, id)) {
    reject("notPermitted", `The id ${id} is in a range of permanently deleted ids; import into another context.`);
  }
  const isSame =
    taken?.kind === "schema"
      ? isSameSchema(taken, content) && (taken.text === source.text || hasSameDefinitions(submission, taken))
      : taken?.fingerprint === content.fingerprint;
  if (taken !== undefined && !isSame) {
    const problem = `Overwrite new schema with id ${id} is not permitted: the id belongs to another schema`;
    reject("notPermitted", `${problem}; import into another context.`);
  }
  const schema: Schema =
    taken?.kind === "schema"
      ? taken
      : { kind: "schema", id, guid: importedGuid(state, content, given.guid), ...content };
  const changes = schema === taken ? [] : [put(schema), ...afterImport(state, { ...schema, nowMs })];
  const existing =
    given.version === undefined
      ? state.versions(subject).findLast((one) => one.id === id)
      : state.version(subject, given.version);
  if (existing !== undefined && existing.id !== id) {
    const problem = `Version ${existing.version} of subject ${subject} already has the id ${existing.id}`;
    reject("notPermitted", `${problem}; import into another context.`);
  }
  if (existing !== undefined) return { version: existing, schema, changes };
  const number = given.version ?? nextVersion(state, subject);
  // An import creates a foreign subject, but can restore a lost version of a tenant's subject.
  const madeIn = state.hasSubject(subject) ? madeInOf(execution, "Write", subject) : undefined;
  const version: Version = { kind: "version", subject, version: number, id, isDeleted: false, madeIn };
  return { version, schema, changes: [...changes, put(version)] };
}

function importedGuid(state: RegistryState, content: SchemaContent, given: string | undefined): string {
  const guid = given?.toLowerCase() ?? guidOf(state, content);
  if (!GUID.test(guid)) reject("invalidSchema", "Invalid schema: guid must be a UUID.");
  if (state.byGuid(guid).some(({ fingerprint }) => fingerprint !== content.fingerprint)) {
    reject("notPermitted", `The GUID ${guid} belongs to another schema; omit the GUID.`);
  }
  return guid;
}
