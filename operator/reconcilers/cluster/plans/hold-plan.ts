import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { authenticationProblems } from "../../../resources/authentication-problems.ts";
import type { SecurityLevel } from "../../../resources/cluster-security.ts";
import { podAdditionsProblem } from "../../../resources/pod-additions.ts";
import { unknownFieldIn } from "../../../resources/unknown-fields.ts";
import type { SpecContext } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { canonical } from "../../../specs/hash.ts";
import { SECURITY_ANNOTATION, SECURITY_RECORD_ANNOTATION } from "../../../specs/naming.ts";
import {
  type LostProtection,
  lostProtections,
  type Protection,
  portText,
  protectionAt,
  protectionOf,
} from "../../../specs/protection.ts";
import {
  removedLimits,
  removedProtections,
  type SecurityRecord,
  securityRecordIn,
} from "../../../specs/security-record.ts";
import {
  OPEN_SETTINGS,
  removedRestrictions,
  restrictionText,
  type SourceRestriction,
  sourceRestrictionsOf,
} from "../../../specs/source-restrictions.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { type Action, apply, identityOf } from "../actions/actions.ts";
import { securityIn } from "../security/default-security.ts";
import { type ExposureInput, exposureProblem } from "../security/exposure-hold.ts";
import { type RunningProtection, runningProtectionOf } from "../security/running-protection.ts";
import { hasTemplateLostStore, objectStoreHold, type StoreHoldInput } from "./object-store-hold.ts";
import { otherRestoreHold } from "./restore-plan.ts";
import { configHashOf, previousTemplateOf, withPreviousTemplate } from "./stateful-set-plan.ts";
import type { Claim } from "./storage-plan.ts";

/* The operator fails closed: it does not apply a spec that may have been pruned or mistyped (ADR 36). */

export interface HoldInput extends StoreHoldInput, ExposureInput {
  /** `security`: the level that applies while the spec omits it; null: not known yet. */
  readonly memory: { readonly security: SecurityLevel | null };
  readonly tokenSecret: KubernetesObject | null;
  readonly claims: readonly Claim[];
}

export interface HoldPlan {
  /** Why the spec is not applied; null if it is. */
  readonly conditionState: ConditionState | null;
  /** What the record must be from now on. */
  readonly record: SecurityRecord;
  readonly recordActions: readonly Action[];
  readonly running: RunningProtection;
}

const NO_PROTECTION: Protection = { ports: [], authorization: "None", isAnonymousSuperUser: false };

export function planHold(input: HoldInput): HoldPlan {
  const { applied, cluster, tokenSecret } = input;
  const stored = securityRecordIn(tokenSecret);
  const running = runningProtectionOf(input);
  // An older operator keeps no record, so the running configuration is always checked too.
  const earlier = [stored?.protection, ...running.groups.map(({ protection }) => protection), running.template];
  const violated = earlier
    .flatMap((protection) => protection ?? [])
    .map((protection) => ({ protection, removed: removedProtections(protection, applied, cluster) }))
    .find(({ removed }) => removed.length > 0);
  const desired = protectionOf(cluster);
  // A change that never reached the pod template, for example for lack of a certificate, can simply be reverted.
  const isApplied =
    running.template !== null && lostProtections({ before: desired, after: running.template }).length === 0;
  const current = isApplied ? desired : (stored?.protection ?? running.template ?? NO_PROTECTION);
  const lostLimits = removedLimits(stored, applied);
  const limits = applied.spec.allowedNamespaces?.limits ?? lostLimits;
  const lostSources = removedRestrictions(stored?.sources, applied);
  const sources = [...sourceRestrictionsOf(applied), ...lostSources];
  const record = {
    protection: violated?.protection ?? current,
    ...(limits.length === 0 ? {} : { limits }),
    ...(sources.length === 0 ? {} : { sources }),
  };
  const conditionState =
    securityRemoved(violated?.removed ?? [], lostLimits.length > 0, lostSources) ??
    unknownFieldOf(applied) ??
    invalidAuthentication(applied) ??
    openExposure(input) ??
    invalidPodSettings(applied) ??
    otherRestoreHold(input) ??
    objectStoreHold(input);
  const isDue = stored === null ? requiresAnything(record) : canonical(stored) !== canonical(record);
  const level = securityIn(tokenSecret) === null ? input.memory.security : null;
  const annotations = {
    ...(isDue && { [SECURITY_RECORD_ANNOTATION]: canonical(record) }),
    ...(level !== null && { [SECURITY_ANNOTATION]: level }),
  };
  const isWritten = tokenSecret !== null && Object.keys(annotations).length > 0;
  return { conditionState, record, running, recordActions: isWritten ? [write(annotations, tokenSecret)] : [] };
}

const requiresAnything = ({ protection: { ports, authorization }, limits, sources }: SecurityRecord): boolean =>
  (limits ?? sources) !== undefined ||
  authorization !== "None" ||
  ports.some(({ tls, authentication }) => tls || authentication);

const write = (annotations: Readonly<Record<string, string>>, tokenSecret: KubernetesObject): Action => ({
  kind: "patch",
  key: `security record in Secret ${tokenSecret.metadata.name}`,
  object: identityOf(tokenSecret),
  patch: { metadata: { annotations } },
});

const KEPT = "The operator keeps the running configuration and restarts no broker.";

function securityRemoved(
  removed: readonly LostProtection[],
  hasLostLimits: boolean,
  lostSources: readonly SourceRestriction[],
): ConditionState | null {
  const parts = [...Map.groupBy(removed, ({ name }) => name)].map(([name, lost]) => {
    const ports = lost.flatMap(({ port }) => (port === null ? [] : portText(port)));
    return `${name === "tls" ? "TLS" : name}${ports.length === 0 ? "" : ` on ${ports.join(" and ")}`}`;
  });
  const instructions = parts.length === 0 ? [] : ["security: Open in spec, on the listener or in spec.http"];
  if (hasLostLimits) {
    parts.push("tenant limits");
    instructions.push("allowedNamespaces.limits: []");
  }
  parts.push(...lostSources.map(restrictionText));
  instructions.push(...new Set(lostSources.map(({ field }) => OPEN_SETTINGS[field])));
  if (parts.length === 0) return null;
  const next =
    "Apply the Cluster's complete manifest again: a rollback of the chart can prune fields. " +
    `If the change is intended, set ${instructions.join(", and ")}.`;
  return condition("False", "SecurityRemoved", `The spec no longer requires ${parts.join(", ")}. ${KEPT} ${next}`);
}

/** The field may be a misspelled protection, or one that a newer operator applied. */
function unknownFieldOf(cluster: ClusterResource): ConditionState | null {
  const unknown = unknownFieldIn(cluster);
  return unknown === null ? null : condition("False", "UnknownField", `${unknown} ${KEPT}`);
}

/** Brokers would not start with these settings, or would reject every client. */
function invalidAuthentication({ spec }: ClusterResource): ConditionState | null {
  const [problem] = authenticationProblems(spec);
  return problem === undefined ? null : condition("False", "InvalidAuthentication", `${problem}. ${KEPT}`);
}

function openExposure(input: ExposureInput): ConditionState | null {
  const problem = exposureProblem(input);
  return problem === null ? null : condition("False", "AuthenticationRequired", `${problem}. ${KEPT}`);
}

function invalidPodSettings({ spec }: ClusterResource): ConditionState | null {
  const problem = podAdditionsProblem(spec);
  return problem === null ? null : condition("False", "InvalidPodSettings", `${problem}. ${KEPT}`);
}

type Held = StoreHoldInput & { readonly hold: HoldPlan };

/** What is left of a plan during a hold: disruption budgets still follow the ISRs. */
export function heldActions(planned: readonly Action[], observed: Held, context: SpecContext): Action[] {
  const isHarmless = (action: Action): boolean =>
    "object" in action &&
    (action.object.kind === "PodDisruptionBudget" || (action.object.kind === "Pod" && action.kind === "patch"));
  const isReverted = isTemplateOpened(observed) || (hasTemplateLostStore(observed) && !isPreviousWeaker(observed));
  const restored = isReverted ? withPreviousTemplate(context, observed.statefulSet) : null;
  // It copies the number of replicas from the cache, which may be stale.
  const ifVersion = observed.statefulSet?.metadata.resourceVersion;
  return [...(restored === null ? [] : [{ ...apply(restored), ifVersion }]), ...planned.filter(isHarmless)];
}

function isPreviousWeaker({ hold, statefulSet, configMap }: Held): boolean {
  const after = protectionAt(configMap, configHashOf(previousTemplateOf(statefulSet)));
  return after === null || lostProtections({ before: hold.record.protection, after }).length > 0;
}

/**
 * An older operator wrote a pod template from the pruned spec, and brokers still run with the previous template. A
 * broker that restarts would be open.
 */
function isTemplateOpened({ hold, statefulSet, configMap, pods }: Held): boolean {
  const isWeaker = (after: Protection): boolean =>
    lostProtections({ before: hold.record.protection, after }).length > 0;
  const previousHash = configHashOf(previousTemplateOf(statefulSet));
  const [present, previous] = [hold.running.template, protectionAt(configMap, previousHash)];
  if (present === null || previous === null) return false;
  return isWeaker(present) && !isWeaker(previous) && pods.some(({ configHash }) => configHash === previousHash);
}
