import type { AclRow } from "./acls.ts";

/**
 * The schema registry's requests and responses. Any broker authenticates the caller and sends the request to the
 * leader of the registry's topic, which authorizes and executes it. Bodies have the JSON form of Confluent's REST API.
 *
 * A subject is `name` in the default context, or `:.context:name`. `:.context:` alone names a context.
 */
export const schemaTypes = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof schemaTypes)[number];

export const compatibilityLevels = [
  "NONE",
  "BACKWARD",
  "BACKWARD_TRANSITIVE",
  "FORWARD",
  "FORWARD_TRANSITIVE",
  "FULL",
  "FULL_TRANSITIVE",
] as const;
export type CompatibilityLevel = (typeof compatibilityLevels)[number];

export const registryModes = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"] as const;
export type RegistryMode = (typeof registryModes)[number];

/** The largest id and version: records and clients store them as signed 32-bit integers. */
export const maxSchemaId = 2 ** 31 - 1;

export type JsonObject = Readonly<Record<string, unknown>>;

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  /** In a request, -1 means the latest version. */
  readonly version: number;
}

/** The body of a request that registers, looks up or checks a schema. */
export interface SubmittedSchema {
  readonly schema: string;
  readonly schemaType: SchemaType;
  readonly references: readonly SchemaReference[];
  readonly metadata?: JsonObject | undefined;
  /** Rules are stored only by an import. */
  readonly ruleSet?: JsonObject | undefined;
  /** Only an import chooses the id and GUID. Omit an id or version that is not positive. */
  readonly id?: number | undefined;
  readonly version?: number | undefined;
  readonly guid?: string | undefined;
}

/** A positive number. The REST API's -1 is "latest". */
export type VersionSelector = number | "latest";

interface OfSubject {
  readonly subject: string;
}
interface OfVersion extends OfSubject {
  readonly version: VersionSelector;
}
interface OfId {
  readonly id: number;
  /** Selects the context: the one that it names, or else the one in which this subject has the id. */
  readonly subject?: string | undefined;
}
/** Without a subject, the setting is the global one. */
interface OfSetting {
  readonly subject?: string | undefined;
}
interface Formatted {
  /** "serialized" returns a Protobuf schema as a base64 descriptor. Other values have no effect. */
  readonly format?: string | undefined;
}
interface WithDeleted {
  /** Includes soft-deleted versions. */
  readonly deleted?: boolean | undefined;
}
interface Paged {
  readonly offset?: number | undefined;
  /** Zero, negative or omitted: no limit. */
  readonly limit?: number | undefined;
}
interface Listing extends WithDeleted, Paged {
  readonly deletedOnly?: boolean | undefined;
}
interface Prefixed {
  /** If omitted, or with the context `:*:`, all contexts are listed. */
  readonly subjectPrefix?: string | undefined;
}
interface WithSchema extends OfSubject {
  readonly schema: SubmittedSchema;
  /** The client does not count Protobuf map entries in the message indexes of its records. */
  readonly normalize?: boolean | undefined;
}

/** The fields of each operation. The routes that end in `/schema` take the field `schema` of the response. */
export interface RegistryOperations {
  /** POST /subjects/{s}/versions */
  register: WithSchema &
    Formatted & {
      /** No route sets it. A version is added only if this is the subject's last one, or 0 for a new subject. */
      readonly afterVersion?: number;
    };
  /** POST /subjects/{s} */
  lookUp: WithSchema & WithDeleted & Formatted;
  /** POST /compatibility/subjects/{s}/versions[/{v}] */
  checkCompatibility: WithSchema & {
    readonly version?: VersionSelector | undefined;
    readonly verbose?: boolean | undefined;
  };
  /** GET /subjects/{s}/versions/{v} */
  getVersion: OfVersion & WithDeleted & Formatted;
  /** GET /subjects/{s}/versions/{v}/referencedby */
  listReferrers: OfVersion & Paged;
  /** GET /schemas/ids/{id} */
  getById: OfId & Formatted;
  /** GET /schemas/guids/{guid} */
  getByGuid: { readonly guid: string } & Formatted;
  /** GET /schemas/ids/{id}/subjects */
  listSubjectsOfId: OfId & WithDeleted & Paged;
  /** GET /schemas/ids/{id}/versions */
  listVersionsOfId: OfId & WithDeleted & Paged;
  /** GET /subjects */
  listSubjects: Prefixed & Listing;
  /** GET /subjects/{s}/versions */
  listVersions: OfSubject & Listing;
  /** GET /schemas */
  listSchemas: Prefixed & WithDeleted & Paged & { readonly latestOnly?: boolean | undefined };
  /** GET /contexts */
  listContexts: Paged;
  /** DELETE /subjects/{s} */
  deleteSubject: OfSubject & { readonly permanent?: boolean | undefined };
  /** DELETE /subjects/{s}/versions/{v} */
  deleteVersion: OfVersion & { readonly permanent?: boolean | undefined };
  getConfig: OfSetting & { readonly defaultToGlobal?: boolean | undefined };
  setConfig: OfSetting & { readonly level: CompatibilityLevel; readonly normalize?: boolean | undefined };
  /** PUT /config without a level. */
  setNormalize: OfSetting & { readonly normalize: boolean };
  deleteConfig: OfSetting;
  getMode: OfSetting & { readonly defaultToGlobal?: boolean | undefined };
  setMode: OfSetting & { readonly mode: RegistryMode; readonly force?: boolean | undefined };
  deleteMode: OfSetting;
  /** GET /schemas/usage */
  getUsage: Paged;
  /** DELETE /contexts/{name}. `subject` is the context's prefix. */
  deleteContext: OfSubject;
  /** DELETE /schemas/loss */
  acceptLoss: Record<never, never>;
  /** Sets the level of a Schema resource, or removes it. It has no route. The body is a `DeclaredLevelBody`. */
  declareLevel: OfSubject & { readonly namespace: string; readonly level?: CompatibilityLevel | undefined };
}

export type RegistryOperation = keyof RegistryOperations;
export type RequestOf<Operation extends RegistryOperation> = {
  [Each in Operation]: { readonly operation: Each } & RegistryOperations[Each];
}[Operation];
export type RegistryRequest = RequestOf<RegistryOperation>;

const changes: readonly RegistryOperation[] = [
  "register",
  "deleteSubject",
  "deleteVersion",
  "setConfig",
  "deleteConfig",
  "setMode",
  "deleteMode",
  "setNormalize",
  "acceptLoss",
  "deleteContext",
  "declareLevel",
];

export const changesRegistry = (request: RegistryRequest): boolean => changes.includes(request.operation);

/** The body of `getById` and `getByGuid`. */
export interface SchemaBody {
  readonly guid: string;
  readonly schemaType: SchemaType;
  readonly schema: string;
  /** Omitted if there are none. */
  readonly references?: readonly SchemaReference[];
  readonly metadata?: JsonObject;
  readonly ruleSet?: JsonObject;
}

/** The body of `register`, `lookUp` and `getVersion`, and an element of `listSchemas`. */
export interface VersionBody extends SchemaBody {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Omitted unless the version is soft-deleted. */
  readonly deleted?: true;
}

export interface DeclaredLevelBody {
  /** The level in effect afterwards. */
  readonly level: CompatibilityLevel;
  /** False if the requested level would weaken `level`. */
  readonly isAllowed: boolean;
}

/** The topic name whose ACLs apply to a subject: `T` for `T-key` and `T-value` in any context, else its own name. */
export function topicOfSubject(subject: string): string {
  return subject.replace(/^:\.[^:]*:/, "").replace(/(?<=.)-(?:key|value)$/s, "");
}

/** What one subject or context stores. */
export interface ScopeUsage {
  /** A subject, a context's prefix, or "" for the registry and its default context. */
  readonly scope: string;
  readonly sizeBytes: number;
  /** Includes soft-deleted versions. */
  readonly versionCount: number;
  readonly settingCount: number;
}

/** The body of `getUsage`. */
export interface UsageBody {
  readonly usedBytes: number;
  readonly limitBytes: number;
  readonly scopeCount: number;
  /** The largest scope is the first. */
  readonly scopes: readonly ScopeUsage[];
}

/** Confluent's `error_code`s. The HTTP status is the first three digits. */
export const RegistryErrorCode = {
  forbidden: 40301,
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  levelNotConfigured: 40408,
  modeNotConfigured: 40409,
  incompatible: 409,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  invalidSubject: 42208,
  invalidRuleSet: 42210,
  internal: 50001,
  unavailable: 50301,
  /** Not one of Confluent's: the schema may have been lost with records of the registry's topic. */
  possiblyLost: 50302,
} as const;

export interface RegistryFailure {
  readonly ok: false;
  readonly status: number;
  readonly code: number;
  readonly message: string;
}

export interface RegistrySuccess {
  readonly ok: true;
  readonly body: unknown;
  /**
   * For `getById` and `getByGuid`: Describe on any of these subjects grants access to the body. The list is for a
   * broker's cache. It can name other tenants' subjects, so it must never reach a client.
   */
  readonly subjects?: readonly string[];
  /** The namespace that created each of `subjects`, or null. Omitted if all are null, and by a leader of 0.7.0. */
  readonly creators?: readonly (string | null)[];
}

export type RegistryResponse = RegistrySuccess | RegistryFailure;

export function registryFailure(code: number, message: string): RegistryFailure {
  return { ok: false, status: code < 1000 ? code : Math.floor(code / 100), code, message };
}

/** An authenticated client, as ACLs name it. */
export interface RegistryCaller {
  /** Such as `User:alice`. */
  readonly principal: string;
  /** Such as `Group:payments`; undefined if the client has no groups. */
  readonly groups?: readonly string[] | undefined;
  readonly host: string;
  /**
   * Set only by the operator, when it acts for a namespace. The leader enforces these ACLs, whatever their
   * principals and hosts, and also in a cluster without authorization. Unless they are an administrator's, it adds the
   * stored Deny ACLs for `User:*`. A leader of 0.7.0 ignores the field.
   */
  readonly tenant?: { readonly namespace: string; readonly acls: readonly AclRow[] };
}

/** Describe reads a subject, Write registers, AlterConfigs sets its level and mode, and Delete deletes. */
export type SubjectOperation = "Describe" | "Write" | "AlterConfigs" | "Delete";

/** The namespace that created a subject. Null if none did, and undefined if the subject has no version or setting. */
export type CreatorLookup = (subject: string) => string | null | undefined;

/** What one caller may do. */
export interface RegistryAccess {
  /** `subject` has its context's prefix, unless it is in the default context. A denial is logged. */
  may(operation: SubjectOperation, subject: string): boolean;
  /** Like `may`, for what the caller has not asked for. Nothing is logged. The default operation is Describe. */
  sees(subject: string, operation?: SubjectOperation): boolean;
  /** Required for imports, and for the settings of the registry and of a context. Reading `false` logs a denial. */
  readonly mayAlterCluster: boolean;
  /** Omitted in a cluster without authorization, like the methods below. */
  readonly principal?: string;
  /** Whether the operation is denied only because the caller's namespace did not create the subject. */
  isForeign?(operation: SubjectOperation, subject: string): boolean;
  /** The namespace to record if the operation creates the subject. */
  creatingNamespace?(operation: SubjectOperation, subject: string): string | undefined;
}

/** Receives the CPU time that the leader's schema thread has spent on a request, for the caller's quota. */
export type ThreadCharge = (cpuMs: number) => void;

/** A broker's access to the registry: `context.registry`, which is undefined while the registry is off. */
export interface SchemaRegistry {
  /** Finds the leader, has the topic created, and retries for 10 s before it returns 503. Never rejects. */
  ask(request: RegistryRequest, caller: RegistryCaller, charge?: ThreadCharge): Promise<RegistryResponse>;
}
