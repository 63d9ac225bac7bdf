import type { SchemaType, ThreadCharge } from "../contract/registry.ts";
import type { CanonicalSchema, SchemaSource } from "./schema-language.ts";

/* Jobs and results are plain data, so that they can pass between threads. Importing this file loads no parser. */

export interface TypedSource extends SchemaSource {
  readonly type: SchemaType;
}

export type SchemaJob =
  | { readonly kind: "canonicalize"; readonly schema: TypedSource; readonly normalize?: boolean }
  | { readonly kind: "print"; readonly schema: TypedSource; readonly form: CanonicalSchema["form"] }
  | {
      readonly kind: "compare";
      /** The new schema. */
      readonly schema: TypedSource;
      /** Compared in this order, up to the first version that is incompatible. */
      readonly versions: readonly { readonly version: number; readonly schema: TypedSource }[];
      /** The new schema must read the data of each version. */
      readonly backward: boolean;
      /** Each version must read the data of the new schema. */
      readonly forward: boolean;
      /** The version that is compared with `comparesValues`. */
      readonly valuesVersion?: number | undefined;
    };

/** Two schemas are the same if `fingerprint` is equal, and either `form` differs or `formFingerprint` is equal too. */
export interface FingerprintedSchema {
  /** The text that the registry stores and returns. */
  readonly text: string;
  /** A SHA-256, in base64url, of the type and the normalized schema. */
  readonly fingerprint: string;
  readonly form: CanonicalSchema["form"];
  /** The same of the parts that the other form lacks; empty without such parts. */
  readonly formFingerprint: string;
  /**
   * Why the schema must not become a new version, as a finished message; otherwise null. Other registries accept such
   * schemas, so they can still be imported and looked up.
   */
  readonly violation: string | null;
  /** The hashes of the schema's `MessageIndexing`. `countedEntries` is empty if there are none. */
  readonly indexing?: { readonly countedEntries: string; readonly fingerprints: readonly string[] };
}

export interface SchemaJobValues {
  readonly canonicalize: FingerprintedSchema;
  readonly print: string;
  /** Finished messages; none if the schema is compatible. */
  readonly compare: readonly string[];
}

export type SchemaJobResult<Job extends SchemaJob = SchemaJob> =
  | { readonly kind: "done"; readonly value: SchemaJobValues[Job["kind"]] }
  /** The schema is invalid or exceeds a limit (422). */
  | { readonly kind: "invalid"; readonly message: string }
  /** This says nothing about the schema: the caller should retry (503). */
  | { readonly kind: "unavailable"; readonly message: string };

/** Parses and compares schemas, if possible outside of the thread that serves clients. */
export interface SchemaWorker {
  /** Never rejects. `charge` is called before the promise resolves, also for a job that exceeds a limit. */
  run<Job extends SchemaJob>(job: Job, charge?: ThreadCharge): Promise<SchemaJobResult<Job>>;
  /** Frees the worker's memory; unfinished jobs become `unavailable`. A later job starts the worker again. */
  release(): void;
}
