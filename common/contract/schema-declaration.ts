import { type AclRow, CLUSTER_NAME, EVERY_HOST } from "./acls.ts";
import type { CompatibilityLevel, SchemaReference, SchemaType } from "./registry.ts";

/* How the operator and `tidemark up` apply a Schema resource: one POST to any broker's internal port. */

export const DECLARE_SCHEMA_PATH = "/v1/schema";

/** A broker starts no request to the registry after this time, and then responds that it is `unavailable`. */
export const DECLARATION_MS_MAX = 20_000;
/** Includes the broker's last request to the registry, with its retries. */
export const DECLARATION_TIMEOUT_MS = DECLARATION_MS_MAX + 25_000;

export interface DeclaredVersion {
  readonly schema: string;
  readonly references?: readonly SchemaReference[];
}

export interface SchemaDeclaration {
  readonly subject: string;
  readonly schemaType: SchemaType;
  /** Oldest first. */
  readonly versions: readonly DeclaredVersion[];
  readonly level?: CompatibilityLevel | undefined;
  /** Of the resource; empty without Kubernetes. */
  readonly namespace: string;
  /** See `RegistryCaller.tenant`. */
  readonly acls: readonly AclRow[];
}

export interface RegisteredVersion {
  readonly version: number;
  readonly id: number;
}

/** These end without a change of the resource or of the registry's settings. */
export const waitingProblems = ["unavailable", "restore", "import", "reference"] as const;

export interface DeclarationProblem {
  readonly kind:
    | (typeof waitingProblems)[number]
    | "oldBrokers"
    | "denied"
    | "weakerLevel"
    | "invalid"
    | "incompatible"
    | "outOfOrder"
    | "deleted"
    | "loss"
    | "rejected";
  /** One or more sentences. */
  readonly message: string;
}

export interface DeclarationResult {
  /** The leading declared versions that the subject has; all of them if there is no problem. Omitted if unknown. */
  readonly versions?: readonly RegisteredVersion[];
  /** The subject's level in effect. Omitted if unknown. */
  readonly level?: CompatibilityLevel;
  readonly problem: DeclarationProblem | null;
  /** The CPU time that the declaration took in the registry's thread. */
  readonly threadMs?: number;
}

/** An ACL for `SchemaDeclaration.acls`, whose principal and host have no effect. */
export const declarationAcl = (topic: string, operation: AclRow["operation"]): AclRow => ({
  resourceType: "TOPIC",
  resourceName: topic,
  patternType: "LITERAL",
  principal: "",
  host: EVERY_HOST,
  operation,
  permission: "ALLOW",
});

export const ADMINISTRATOR_ACLS: readonly AclRow[] = [
  declarationAcl("*", "ALL"),
  { ...declarationAcl(CLUSTER_NAME, "ALTER"), resourceType: "CLUSTER" },
];

export const OLD_BROKERS: DeclarationResult = {
  problem: { kind: "oldBrokers", message: "Schemas need brokers of 0.8.0 or later; upgrade all brokers." },
};

export const registryUnavailable = (cause: string): DeclarationResult => ({
  problem: { kind: "unavailable", message: `The schema registry is unavailable: ${cause}.` },
});

/** @param response  of a broker; null if there was none. */
export function declarationResultOf(response: { status: number; body: unknown } | null): DeclarationResult {
  if (response?.status === 200) return response.body as DeclarationResult;
  if (response?.status === 404) return OLD_BROKERS;
  return registryUnavailable(response === null ? "the broker does not respond" : "the broker does not serve it yet");
}
