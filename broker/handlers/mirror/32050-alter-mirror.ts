import { kafkaErrors } from "#base/error-codes.ts";
import { list, object, parseJsonAs } from "#base/shape.ts";
import type { AclRow } from "#contract/acls.ts";
import type { MirrorAnnotation, MirrorRequest } from "#contract/mirror.ts";
import { aclFields, closedLogs, mirrorAnnotation } from "#contract/row-shapes.ts";
import {
  type AlterMirrorRequest,
  type AlterMirrorResponse,
  alterMirror,
  MIRROR_OPERATIONS,
} from "#protocol/apis/32050-alter-mirror.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";
import { withoutAuthorizer } from "../security/disabled-features.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * AlterMirror: 0–1, at any broker. The controller decides. It requires ALTER on the cluster, and is answered when this
 * broker's metadata has the change. A request that only lists the copied ACLs requires DESCRIBE, like DescribeAcls.
 */

const areAcls = list(object(aclFields));

/** Null if the request is malformed: the controller would close the session for it. */
function changeOf(request: AlterMirrorRequest, timeMs: number): MirrorRequest | null {
  const { operation, topicIds, promotions, isForced, acls, removedAcls } = request;
  switch (operation) {
    case MIRROR_OPERATIONS.mirror: {
      const topics = request.sourceTopics.map(({ configs, ...topic }) => ({
        ...topic,
        config: Object.fromEntries(configs.map(({ name, value }) => [name, value])),
      }));
      return { kind: "mirrorTopics", topics };
    }
    case MIRROR_OPERATIONS.drain:
      return { kind: "advanceMirrors", topicIds, state: "draining" };
    case MIRROR_OPERATIONS.close:
      return { kind: "advanceMirrors", topicIds, state: "closing" };
    case MIRROR_OPERATIONS.fail:
      return { kind: "failMirrors", topics: request.failures };
    case MIRROR_OPERATIONS.promote:
      if (!promotions.every((topic) => closedLogs(topic.closedLogs))) return null;
      return { kind: "promoteMirrors", topics: promotions, isForced, timeMs: Math.floor(timeMs) };
    case MIRROR_OPERATIONS.copyAcls:
      if (!areAcls(acls) || !areAcls(removedAcls)) return null;
      return { kind: "mirrorAcls", acls: acls as AclRow[], removedAcls: removedAcls as AclRow[] };
    case MIRROR_OPERATIONS.annotate: {
      const topics = request.annotations.map((json) => parseJsonAs<MirrorAnnotation>(json, mirrorAnnotation));
      return topics.every((topic) => topic !== null) ? { kind: "annotateMirrors", topics } : null;
    }
    default:
      return null;
  }
}

const MALFORMED = {
  errorCode: kafkaErrors.INVALID_REQUEST,
  errorMessage: "The request has an unknown operation, an invalid ACL or annotation, or a negative log position.",
};

async function alter(
  request: AlterMirrorRequest,
  call: Call<AlterMirrorResponse>,
  broker: BrokerContext,
): Promise<void> {
  const fail = ({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): void =>
    call.answer({ throttleTimeMs: 0, errorCode, errorMessage });
  const { operation, acls: added, removedAcls } = request;
  const isListing = operation === MIRROR_OPERATIONS.copyAcls && added.length + removedAcls.length === 0;
  const denial = clusterDenial(call, isListing ? "DESCRIBE" : "ALTER");
  if (denial !== null) return fail(denial);
  const change = changeOf(request, broker.clock.now());
  if (change === null) return fail(MALFORMED);
  if (change.kind === "mirrorAcls" && broker.access === null) return fail(withoutAuthorizer);
  const stamp = request.stamp ?? undefined;
  // The controller would close the session for a number that JSON cannot hold.
  if (!Number.isSafeInteger(stamp?.attempt ?? 0) || (stamp?.attempt ?? 0) < 0) return fail(MALFORMED);
  const response = await askController(broker, { kind: "alterMirror", change, stamp }, request.timeoutMs);
  if (response.kind === "failed") return fail(response);
  const acls = change.kind === "mirrorAcls" ? [...(broker.image.security?.acls.values() ?? [])] : [];
  const copiedAcls = acls.filter(({ isMirrored }) => isMirrored === true);
  call.answer({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, results: response.results, copiedAcls });
}

export const alterMirrorHandler = handler(alterMirror, { served: { min: 0, max: 1 } }, alter);
