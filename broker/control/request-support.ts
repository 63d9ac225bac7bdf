import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import {
  DAMAGE_FEATURE,
  DECLARED_LOST_FEATURE,
  DEMOTION_FEATURE,
  GROUP_CONFIGS_FEATURE,
  LOAD_FEATURE,
  MIRROR_REPORTS_FEATURE,
  MIRRORING_FEATURE,
  MOVE_THROTTLE_FEATURE,
  QUOTAS_FEATURE,
  SECURITY_FEATURE,
  TIERING_FEATURE,
} from "#contract/features.ts";
import { needsMirroring } from "#contract/mirror.ts";
import type { MetadataImage } from "./metadata-image.ts";

const featuresOfRequests: { readonly [K in AdminRequest["kind"]]?: string } = {
  alterUsers: SECURITY_FEATURE,
  createAcls: SECURITY_FEATURE,
  deleteAcls: SECURITY_FEATURE,
  alterQuotas: QUOTAS_FEATURE,
  skipDamaged: DAMAGE_FEATURE,
  skipStoreCheck: TIERING_FEATURE,
  describeBalancing: LOAD_FEATURE,
  planReassignments: LOAD_FEATURE,
  demoteBroker: DEMOTION_FEATURE,
  alterMirror: MIRRORING_FEATURE,
  mirrorReports: MIRROR_REPORTS_FEATURE,
};

/** The controller feature that this request requires. A controller without it would close the session. */
function featureOf(request: AdminRequest): string | undefined {
  if (request.kind === "alterReassignments") {
    return request.throttleBytesPerSecond === undefined ? undefined : MOVE_THROTTLE_FEATURE;
  }
  if (request.kind === "skipDamaged" && (request.declaredLost?.length ?? 0) > 0) return DECLARED_LOST_FEATURE;
  if (request.kind === "offerRestore" && request.metadata.topics.some(needsMirroring)) return MIRRORING_FEATURE;
  if (request.kind === "alterMirror" && request.change.kind === "annotateMirrors") return MIRROR_REPORTS_FEATURE;
  if (request.kind !== "alterConfigs") return featuresOfRequests[request.kind];
  return request.resources.some(({ kind }) => kind === "group") ? GROUP_CONFIGS_FEATURE : undefined;
}

const wordsFor: Readonly<Record<string, string>> = {
  [SECURITY_FEATURE]: "users",
  [GROUP_CONFIGS_FEATURE]: "group configurations",
  [DAMAGE_FEATURE]: "repair of damaged replicas",
  [DECLARED_LOST_FEATURE]: "declaring a copy lost",
  [TIERING_FEATURE]: "tiered storage",
  [LOAD_FEATURE]: "balancing by load",
  [MOVE_THROTTLE_FEATURE]: "throttles of single reassignments",
};

/** Only a controller that supports the messages of backup sends these rows. */
export const hasBackupRows = (image: MetadataImage): boolean => image.backup !== null || image.restore !== null;

/** The response to a request that the controller may not understand. Null: the request can be sent. */
export function responseIfUnsupported(
  request: AdminRequest,
  { features, image }: { features: ReadonlySet<string>; image: MetadataImage },
): AdminResponse | null {
  const feature = featureOf(request);
  if (feature === undefined || features.has(feature)) return hasBackupRows(image) ? null : withoutBackup(request);
  const what = wordsFor[feature] ?? feature;
  const errorMessage = `the controller's version does not support ${what}; retry after the controller is upgraded`;
  return { kind: "failed", errorCode: kafkaErrors.UNSUPPORTED_VERSION, errorMessage };
}

function withoutBackup({ kind }: AdminRequest): AdminResponse | null {
  if (kind === "describeBackup") return { kind, backup: null, restore: null };
  if (kind !== "offerRestore" && kind !== "restoreTopic" && kind !== "resumeRetention") return null;
  const errorMessage = "the cluster has no backup, and nothing was restored into it";
  return { kind: "failed", errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
}
