import type { SummaryConditionType } from "../resources/conditions.ts";
import { type ConditionState, type ConditionStates, condition } from "./conditions.ts";

/** Reasons that a person must act on, whichever condition has them. */
const STUCK: ReadonlySet<string> = new Set([
  "AccessDenied",
  "AccessNotAllowed",
  "AdoptionNotAllowed",
  "AnonymousNotAccepted",
  "AuthenticationRequired",
  "AuthorizationRequired",
  "BackupDamaged",
  "BackupExists",
  "BrokerNotFound",
  "BrokerUnsupported",
  "BucketNotFound",
  "CompatibilityNotAllowed",
  "ContentMissing",
  "QuotaExceeded",
  "CertManagerMissing",
  "CertificateUnusable",
  "CertificatesNotSigned",
  "ChangeRefused",
  "ClaimDeleted",
  "ClusterHasData",
  "ClusterIdRequired",
  "ClusterNotFound",
  "ConfigRefused",
  "ControllerOutOfMemory",
  "DemotionRejected",
  "DiskFull",
  "EndsSoon",
  "GatewayApiMissing",
  "Incompatible",
  "InsufficientCapacity",
  "InvalidAuthentication",
  "InvalidConfig",
  "InvalidPodSettings",
  "InvalidSchema",
  "InvalidSelector",
  "InvalidUsername",
  "GroupNotAllowed",
  "LimitExceeded",
  "ListenerNotFound",
  "MadeByTool",
  "MetadataLost",
  "MetadataRolledBack",
  "MirrorFailed",
  "ModifyFailed",
  "NameConflict",
  "NameNotAllowed",
  "NamespaceNotAllowed",
  "NamespacesNotReadable",
  "NoBackup",
  "NoIntactCopy",
  "NoMatchingTopics",
  "NobodyLogsIn",
  "NodesNotReadable",
  "NodesWithoutRack",
  "NotCreated",
  "ObjectRefused",
  "OidcUnusable",
  "ObjectStoreInUse",
  "PartitionLimitExceeded",
  "PartitionsCannotShrink",
  "PasswordMissing",
  "PinRejected",
  "PointNotFound",
  "PromotionBlocked",
  "ReassignmentBlocked",
  "RegistryDisabled",
  "ReplaceRefused",
  "ReservedName",
  "ResizeFailed",
  "ResizeRefused",
  "ResizeStalled",
  "ResourceConflict",
  "RestoreNotRequested",
  "RollFailed",
  "RouteNotAccepted",
  "ScaleDownBlocked",
  "ScaleDownRefused",
  "SharingNotAllowed",
  "ScaleUpBlocked",
  "SecretConflict",
  "SecretMissing",
  "SecurityRemoved",
  "SourceConfigInvalid",
  "SourceIsSecured",
  "SourceStillWriting",
  "TargetOpen",
  "TokensNotTaken",
  "TooFewBrokers",
  "TooManyRights",
  "TopicsFailed",
  "UnknownField",
  "Unsuitable",
  "UnsupportedUpgrade",
  "VersionDeleted",
  "VersionsOutOfOrder",
  "VolumeReplacementBlocked",
]);

export const isStuck = ({
  reason,
  needsAdministrator,
}: Pick<ConditionState, "reason" | "needsAdministrator">): boolean => STUCK.has(reason) || needsAdministrator === true;

/**
 * What all conditions come to, for tools that ask one question only. `Reconciled`: is what this generation asks for in
 * force, and does it serve? Its message is the STATUS of `kubectl get`. `Reconciling` and `Stalled` are the words of
 * kstatus (sigs.k8s.io/cli-utils), by which Flux and others tell work from failure.
 *
 * @param ready  What is said of serving; goes before everything else.
 * @param others  Whatever else may be wrong or under way, what matters most first; a finding that is neither is null.
 * @param options.isSettling  It is too early to say that a person must act.
 */
export function summaryOf(
  ready: ConditionState,
  others: readonly (ConditionState | null)[],
  { isSettling = false } = {},
): ConditionStates<SummaryConditionType> {
  const open = [ready.status === "True" ? null : ready, ...others].filter((conditionState) => conditionState !== null);
  const stuck = isSettling ? undefined : open.find(isStuck);
  const first = open[0];
  if (first === undefined) {
    return {
      Reconciled: condition("True", "InForce", ready.message),
      Reconciling: condition("False", "InForce", "No change is in progress."),
      Stalled: condition("False", "InForce", "Nothing blocks reconciliation."),
    };
  }
  // Unavailability is reported first, then problems that need an administrator, then transient states.
  const told = ready.status === "True" ? (stuck ?? first) : first;
  return {
    Reconciled: condition("False", told.reason, told.message),
    Reconciling: condition(stuck === undefined ? "True" : "False", (stuck ?? first).reason, (stuck ?? first).message),
    Stalled: condition(stuck === undefined ? "False" : "True", (stuck ?? first).reason, (stuck ?? first).message),
  };
}
