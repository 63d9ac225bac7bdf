import type { AdminResponse, Outcome } from "#contract/admin-calls.ts";
import type { Violation } from "#contract/tenant-policy.ts";

function outcomesOf(response: AdminResponse): readonly Outcome[] {
  switch (response.kind) {
    case "createTopics":
    case "deleteTopics":
    case "createPartitions":
    case "ownTopics":
      return response.topics;
    case "alterConfigs":
      return response.resources;
    case "electLeaders":
    case "alterReassignments":
      return response.partitions;
    case "alterUsers":
    case "alterQuotas":
      return response.changes;
    case "alterMirror":
      return response.results;
    case "createAcls":
      return response.acls;
    case "deleteAcls":
      return response.filters;
    case "allocateProducerIds":
    case "listReassignments":
    case "describeBackup":
    case "mirrorReports":
    case "describeBalancing":
    case "planReassignments":
      return [];
    case "demoteBroker":
    case "drainBroker":
    case "rebalance":
    case "setReplicationFactor":
    case "removeBroker":
    case "setRacks":
    case "skipDamaged":
    case "skipStoreCheck":
    case "offerRestore":
    case "restoreTopic":
    case "resumeRetention":
    case "manageUser":
    case "removeManagedUser":
    case "failed":
      return [response];
  }
}

/** The first error of a response; null when all was done. */
export function problemOf(response: AdminResponse): string | null {
  const bad = outcomesOf(response).find(({ errorCode }) => errorCode !== 0);
  return bad === undefined ? null : (bad.errorMessage ?? `error ${bad.errorCode}`);
}

/** The limit of a tenant for which the controller has rejected the request; null if there is none. */
export const violationIn = (response: AdminResponse): Violation | null =>
  outcomesOf(response).find((outcome): outcome is Violation => outcome.violatedLimit !== undefined) ?? null;
