/* The built-in schema registry. Every response has only what the viewer's ACLs allow. */

export const SUBJECTS_PER_PAGE = 50;

export interface SubjectVersion {
  readonly subject: string;
  readonly version: number;
}

export interface SchemaView {
  /** Avro, Protobuf or JSON Schema. */
  readonly format: string;
  readonly text: string;
  readonly references: readonly (SubjectVersion & { readonly name: string })[];
}

export interface VersionView extends SchemaView, SubjectVersion {
  readonly id: number;
}

export interface SubjectSummary {
  readonly subject: string;
  readonly format: string;
  readonly latestVersion: number;
  /** The compatibility level in effect. */
  readonly level: string;
}

export interface SchemasApi {
  /** The prefix "" lists the subjects of all contexts. */
  "schemas.subjects": { input: { prefix: string }; output: readonly string[] };
  /** Omits the subjects that no longer exist. */
  "schemas.summaries": { input: { subjects: readonly string[] }; output: readonly SubjectSummary[] };
  "schemas.subject": {
    input: { subject: string };
    /** `versions` is in ascending order, and includes soft-deleted ones. `topic` need not exist. */
    output: { versions: readonly number[]; deletedVersions: readonly number[]; level: string; topic: string | null };
  };
  "schemas.version": { input: SubjectVersion; output: VersionView };
  /** `id` is a schema id or a GUID, and `subject` selects its context. The registry lists no versions for a GUID. */
  "schemas.find": {
    input: { id: string; subject: string };
    output: SchemaView & { versions: readonly SubjectVersion[] };
  };
}
