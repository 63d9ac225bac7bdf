import type { AuthorizationState } from "#contract/mirror.ts";
import { isTidemarkError } from "#base/errors.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import type { MirrorContext } from "./context.ts";
import { aclsIfEnabled } from "./metadata/acls.ts";
import { problemOf } from "./problems.ts";

/** Why clients that the source denies may be able to read the copy. */
export interface Exposure {
  readonly problem: string;
  readonly remedy: string;
  /** A cluster did not respond, so the next attempt may find no exposure. */
  readonly isRetriable: boolean;
}

type Clusters = Pick<MirrorContext, "source" | "target" | "known">;

/** `security: Open` would turn off the authentication of a Cluster that has it, so it is not advised for all. */
const ACCEPT = "or accept this with --allow-open (for spec.mirror in a Cluster without authentication: security: Open)";

const lasting = (problem: string, remedy: string): Exposure => ({
  problem,
  remedy: `${remedy}, ${ACCEPT}`,
  isRetriable: false,
});

const GAPS: Readonly<Record<Exclude<AuthorizationState, "Enforce">, Exposure>> = {
  None: lasting("the target has no authorizer", "secure the target (security: Secure, or `tidemark up --secure`)"),
  Report: lasting("the target's authorization mode is Report", "set spec.authorization.mode to Enforce"),
  AnonymousSuperUser: lasting("User:ANONYMOUS is a superuser of the target", "remove it from superUsers"),
};
const UNREPORTED = lasting("a broker of the target does not report whether it enforces ACLs", "upgrade the target");

const isRetriable = (error: unknown): boolean => isTidemarkError(error) && error.isRetriable;

/** Asks every broker, because they differ during a roll. Null if all enforce ACLs. */
async function targetGapOf({ target, known }: Clusters): Promise<Exposure | null> {
  try {
    const responses = await target.requestFromAll(describeMirror, { topics: [] });
    const fallback = known?.targetEnforcesAcls === true ? "Enforce" : null;
    const states = Array.from(responses.values(), ({ authorization }) => authorization ?? fallback);
    const gap = Object.entries(GAPS).find(([state]) => states.includes(state))?.[1];
    return gap ?? (states.length > 0 && states.every((state) => state === "Enforce") ? null : UNREPORTED);
  } catch (error) {
    const remedy = `check that all its brokers are reachable (${problemOf(error)})`;
    return { problem: "it is unknown whether the target enforces ACLs", remedy, isRetriable: isRetriable(error) };
  }
}

/**
 * Null if the target enforces ACLs, or the source is known to have no authorizer. Only SECURITY_DISABLED shows that; a
 * denial, a timeout or an unsupported request does not. The target is asked first, so that the source logs no denials
 * for a user without Describe on the cluster.
 */
export async function exposureOf(clusters: Clusters): Promise<Exposure | null> {
  const gap = await targetGapOf(clusters);
  if (gap === null) return null;
  const because = (source: string): Exposure => ({ ...gap, problem: `${source}, but ${gap.problem}` });
  // IAM policies apply whatever the brokers say about Kafka's ACLs.
  if (clusters.known?.sourceUsesIam === true) return because("the source has IAM policies");
  try {
    return (await aclsIfEnabled(clusters.source)) === null ? null : because("the source has an authorizer");
  } catch (error) {
    const cause = problemOf(error).split("; ")[0];
    const exposure = because(`the source may have an authorizer (DescribeAcls: ${cause})`);
    return { ...exposure, isRetriable: gap.isRetriable || isRetriable(error) };
  }
}
