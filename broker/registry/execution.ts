import type { RegistryAccess, SchemaBody, SubjectOperation, VersionBody, VersionSelector } from "#contract/registry.ts";
import type { SchemaJob, SchemaJobValues, SchemaWorker, TypedSource } from "#schemas/job-types.ts";
import { MEBIBYTE, REFERENCES_MAX, SCHEMA_BYTES_MAX } from "#schemas/limits.ts";
import type { Change, LogGaps, Schema, Version } from "./entries.ts";
import type { RegistryState } from "./registry-state.ts";
import { reject, rejectLost, rejectSubject, rejectVersion } from "./rejection.ts";
import { contextOf, isSubject } from "./subjects.ts";

/** Everything that the execution of one request may use. It changes nothing. */
export interface Execution {
  readonly state: RegistryState;
  readonly access: RegistryAccess;
  readonly worker: Pick<SchemaWorker, "run">;
  readonly nowMs: number;
  /** Of the registry's memory. */
  readonly limitBytes: number;
  /** As the leader found them when it loaded the log. */
  readonly gaps: LogGaps;
}

/** A successful request. Its response is sent when its changes are committed. */
export interface Outcome {
  readonly body: unknown;
  readonly changes?: readonly Change[];
  /** These two are as in `RegistrySuccess`. */
  readonly subjects?: readonly string[];
  readonly creators?: readonly (string | null)[];
}

/** Call it before looking the subject up, so that the error does not reveal whether the subject exists. */
export function authorize({ access }: Execution, operation: SubjectOperation, subject: string): void {
  if (access.may(operation, subject)) return;
  const remedy =
    access.isForeign?.(operation, subject) === true
      ? `your namespace did not create it; use another name, or ask an administrator for ${operation} on its topic`
      : `this needs an ACL that allows ${operation} on its topic, and no Deny ACL`;
  reject("forbidden", `Not authorized for subject '${subject}': ${remedy}.`);
}

/** The field `madeIn` of a version or setting that the operation stores. */
export function madeInOf({ state, access }: Execution, operation: SubjectOperation, scope: string): string | undefined {
  if (!isSubject(scope)) return undefined;
  const creator = state.creatorOf(scope);
  return creator === undefined ? access.creatingNamespace?.(operation, scope) : (creator ?? undefined);
}

export function authorizeCluster({ access }: Execution, action: string): void {
  if (access.mayAlterCluster) return;
  reject(
    "forbidden",
    `Not authorized to ${action}: this needs an ACL that allows Alter on the cluster, and no Deny ACL.`,
  );
}

/** A subject that the caller sees, and that has one of the versions or references it, directly or not. */
export function grantingSubject({ state, access }: Execution, versions: readonly Version[]): string | undefined {
  // The iteration includes the versions that are added during it.
  const reached = new Set(versions);
  const referrers = new Set<Schema>();
  for (const version of reached) {
    if (access.sees(version.subject)) return version.subject;
    for (const referrer of state.referrersOf(version)) {
      if (!referrers.has(referrer)) for (const one of state.versionsOf(referrer)) reached.add(one);
      referrers.add(referrer);
    }
  }
  return undefined;
}

export function requireWritable({ state }: Execution, scope: string): void {
  if (!state.mode(scope).startsWith("READONLY")) return;
  reject("notPermitted", `${scope === "" ? "The registry" : `Subject ${scope}`} is in read-only mode; set READWRITE.`);
}

export function requireVersion(
  state: RegistryState,
  of: { subject: string; version: VersionSelector; deleted?: boolean | undefined },
): Version {
  const versions = state.versions(of.subject, of);
  if (versions.length === 0) rejectSubject(of.subject);
  const found = of.version === "latest" ? versions.at(-1) : versions.find(({ version }) => version === of.version);
  return found ?? rejectVersion(of.version);
}

export function page<Item>(
  items: readonly Item[],
  of: { offset?: number | undefined; limit?: number | undefined },
): Item[] {
  const { offset = 0, limit = 0 } = of;
  const start = Math.max(0, offset);
  return items.slice(start, limit > 0 ? start + limit : undefined);
}

/** For a lost entry that another entry names. */
const rejectMissing = (state: RegistryState, what: string): never =>
  state.mayLackSchemas
    ? rejectLost(what)
    : reject("schemaNotFound", `${what} was lost; import it, or delete the versions that use it.`);

export function schemaOf(state: RegistryState, { subject, id }: Version): Schema {
  const schema = state.byId(contextOf(subject), id);
  return schema?.kind === "schema" ? schema : rejectMissing(state, `Schema ${id}`);
}

/** A schema's text with the texts of its references. Of several references with one name, the first is used. */
export function sourceOf(
  state: RegistryState,
  root: Pick<Schema, "context" | "type" | "text" | "references">,
): TypedSource {
  const names = new Set<string>();
  const references: { name: string; text: string }[] = [];
  let characters = root.text.length;
  const addReferencesOf = (referrer: typeof root): void => {
    for (const reference of referrer.references) {
      if (names.has(reference.name)) continue;
      if (names.add(reference.name).size > REFERENCES_MAX) {
        reject("invalidSchema", `Invalid schema: it has more than ${REFERENCES_MAX} direct and indirect references.`);
      }
      const version =
        state.referenced(referrer.context, reference) ?? rejectMissing(state, `Reference '${reference.name}'`);
      const schema = schemaOf(state, version);
      // The thread checks the size too, but by then the main thread has hashed and copied all texts.
      characters += schema.text.length;
      if (characters > SCHEMA_BYTES_MAX) {
        reject("invalidSchema", `Invalid schema: with its references, it exceeds ${SCHEMA_BYTES_MAX / MEBIBYTE} MiB.`);
      }
      addReferencesOf(schema);
      references.push({ name: reference.name, text: schema.text });
    }
  };
  addReferencesOf(root);
  return { type: root.type, text: root.text, references };
}

export async function run<Job extends SchemaJob>(
  { worker }: Execution,
  job: Job,
): Promise<SchemaJobValues[Job["kind"]]> {
  const result = await worker.run(job);
  if (result.kind === "done") return result.value;
  return reject(result.kind === "invalid" ? "invalidSchema" : "unavailable", result.message);
}

export function storedBody({ guid, type, text, references, metadata, ruleSet }: Schema): SchemaBody {
  return {
    guid,
    schemaType: type,
    ...(references.length > 0 && { references }),
    ...(metadata && { metadata }),
    ...(ruleSet && { ruleSet }),
    schema: text,
  };
}

/** Protobuf is returned as text, or as a descriptor with the format "serialized", whichever form is stored. */
export async function schemaBody(execution: Execution, schema: Schema, format?: string): Promise<SchemaBody> {
  const form = schema.type === "PROTOBUF" && format === "serialized" ? "serialized" : "text";
  if (form === schema.form) return storedBody(schema);
  const printed = await run(execution, { kind: "print", schema: sourceOf(execution.state, schema), form });
  return { ...storedBody(schema), schema: printed };
}

export const versionBody = ({ subject, version, id, isDeleted }: Version, body: SchemaBody): VersionBody => ({
  subject,
  version,
  id,
  ...body,
  ...(isDeleted && { deleted: true }),
});
