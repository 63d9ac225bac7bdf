import type { BucketPolicies } from "#adapters/object-store/policies/bucket-policies.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import { isObjectStoreError, type ObjectStore, type ObjectStoreFailure } from "#ports/object-store.ts";
import { BEHAVIOUR_CHECKS, type Check, CONTENT, type Measurement } from "./behaviour-checks.ts";
import { SETTING_CHECKS, type Verdict, verdictOf } from "./setting-checks.ts";
import { TemporaryPrefix } from "./temporary-prefix.ts";

type Kind = ObjectStoreSettings["kind"];

interface CheckResult extends Verdict {
  readonly name: string;
  readonly reason?: ObjectStoreFailure;
  readonly figures?: Measurement["figures"];
}

export interface StoreReport {
  readonly location: string;
  readonly passed: boolean;
  readonly checks: readonly CheckResult[];
}

interface CheckOptions {
  readonly kind: Kind;
  readonly isQuick: boolean;
  /** A directory has none. */
  readonly policies?: BucketPolicies | undefined;
  /** Skips the remaining checks, but not the cleanup. */
  readonly signal: AbortSignal;
}

const onAzure = (letter: string): string => `the role Storage Blob Data Contributor, or the SAS permission ${letter}`;

/** The list comes first, because some servers create a missing bucket at the first upload. */
const PERMISSION_CHECKS: readonly (Check & { readonly requires: Partial<Record<Kind, string>> })[] = [
  {
    name: "list",
    run: async (objects) => {
      await objects.list("");
    },
    requires: { s3: "s3:ListBucket", azure: onAzure("l"), gcs: "storage.objects.list" },
  },
  {
    name: "write",
    run: (objects) => objects.put("access", CONTENT),
    requires: { s3: "s3:PutObject", azure: onAzure("w"), gcs: "storage.objects.create" },
  },
  {
    name: "read",
    run: async (objects) => {
      await objects.get("access");
    },
    requires: { s3: "s3:GetObject", azure: onAzure("r"), gcs: "storage.objects.get" },
  },
  {
    name: "delete",
    run: (objects) => objects.delete(["access"]),
    requires: { s3: "s3:DeleteObject", azure: onAzure("d"), gcs: "storage.objects.delete" },
  },
];

const skipped = ({ name }: { name: string }): CheckResult => ({ name, result: "skipped", message: "" });
const isDenied = ({ reason }: CheckResult): boolean => reason === "AccessDenied";

async function resultOf(check: Check, objects: TemporaryPrefix): Promise<CheckResult> {
  const { name } = check;
  try {
    return { name, result: "passed", message: "", ...((await check.run(objects)) ?? undefined) };
  } catch (error) {
    if (isObjectStoreError(error)) return { name, result: "failed", message: error.message, reason: error.reason };
    if ((error as Error).name === "AbortError") return skipped(check);
    throw error;
  }
}

async function permissionResults(objects: TemporaryPrefix, kind: Kind): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  for (const check of PERMISSION_CHECKS) {
    const canRun = results.every((one) => one.result === "passed" || isDenied(one));
    results.push(canRun ? await resultOf(check, objects) : skipped(check));
  }
  // Wrong credentials are one fault, not four missing permissions.
  if (results.every(isDenied)) return results.map((one, index) => (index === 0 ? one : skipped(one)));
  return results.map((one, index) => {
    const permission = PERMISSION_CHECKS[index]!.requires[kind];
    return isDenied(one) && permission ? { ...one, message: `requires ${permission}: ${one.message}` } : one;
  });
}

async function settingResults(
  objects: TemporaryPrefix,
  { policies, kind, signal }: CheckOptions,
  earlier: readonly CheckResult[],
): Promise<CheckResult[]> {
  if (policies === undefined) return [];
  // A retention policy may be why a deletion failed, so the permission to list is enough.
  const canRun = earlier[0]?.result === "passed" && earlier.every(({ reason }) => reason !== "Unavailable");
  const upload = (): Promise<string> => objects.put("access", CONTENT).then(() => `${objects.prefix}access`);
  const results: CheckResult[] = [];
  for (const check of SETTING_CHECKS) {
    if (!canRun || signal.aborted) results.push(skipped(check));
    else results.push({ name: check.name, ...(await verdictOf(check, { policies, kind, upload })) });
  }
  return results;
}

async function cleanUp(objects: TemporaryPrefix): Promise<CheckResult> {
  const cleanup = await resultOf({ name: "cleanup", run: () => objects.remove() }, objects);
  if (cleanup.result === "passed") return cleanup;
  return { ...cleanup, message: `delete the objects under ${objects.prefix} manually: ${cleanup.message}` };
}

/** Runs every check that can give a result under a temporary prefix, and removes that prefix. */
export async function checkStore(store: ObjectStore, options: CheckOptions): Promise<StoreReport> {
  const { kind, isQuick, signal } = options;
  const objects = new TemporaryPrefix(store, signal);
  const checks: CheckResult[] = [];
  try {
    checks.push(...(await permissionResults(objects, kind)));
    const hasAccess = checks.every(({ result }) => result === "passed");
    for (const check of BEHAVIOUR_CHECKS) {
      // After an outage, each further check would only wait for its timeout.
      const isUp = checks.every(({ reason }) => reason === undefined || reason === "Unsuitable");
      const canRun = hasAccess && isUp && !signal.aborted && !(isQuick && check.isLarge === true);
      checks.push(canRun ? await resultOf(check, objects) : skipped(check));
    }
    checks.push(...(await settingResults(objects, options, checks)));
  } finally {
    checks.push(await cleanUp(objects));
  }
  const passed = !signal.aborted && checks.every(({ result }) => result !== "failed");
  return { location: store.location, passed, checks };
}
