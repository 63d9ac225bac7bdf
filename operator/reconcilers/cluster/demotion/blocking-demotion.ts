import { type Demotion, evidenceText, isAutomatic } from "#contract/demotion.ts";
import {
  type ClusterOverview,
  type DemotedBroker,
  demotedBrokers,
  demotedReplicaHosts,
} from "../../../ports/cluster-overview.ts";
import { isManaged } from "../../../specs/demotion-requests.ts";
import type { BrokerPod } from "../observation/pods.ts";

/**
 * A restarted pod becomes ready when its broker is in every ISR, which a demotion prevents. So an operation that waits
 * for a demoted broker to start waits only for its session.
 */
export const isRunningDemoted = (pod: BrokerPod, status: ClusterOverview | null): boolean =>
  pod.isRunning &&
  !pod.isTerminating &&
  demotedBrokers(status).some(
    ({ id, sessionAgeMs, isFenced, isShuttingDown }) =>
      id === pod.broker && sessionAgeMs !== null && !isFenced && !isShuttingDown,
  );

/** The demoted broker to name to an administrator. A requested demotion comes first, because it does not end itself. */
export function blockingBrokerOf(status: ClusterOverview): DemotedBroker | undefined {
  const hosts = demotedReplicaHosts(status);
  return hosts.find(({ demotion }) => !isAutomatic(demotion)) ?? hosts[0];
}

function endingText(id: number, demotion: Demotion): string {
  const reinstate = `run \`tidemark brokers reinstate ${id}\``;
  if (isAutomatic(demotion)) {
    const probation = `The demotion ends when the broker has been healthy for ${demotion.probationMs / 1000} s.`;
    return `${probation} To end it earlier, ${reinstate}.`;
  }
  const step = isManaged(demotion) ? `remove ${id} from spec.demotedBrokers` : reinstate;
  return `To end the demotion, ${step}.`;
}

/** @param operation  such as "The rolling restart". */
export const blockingDemotionText = (operation: string, { id, demotion }: DemotedBroker): string =>
  `${operation} waits for broker ${id}, which is demoted because ${evidenceText(demotion)}. ` +
  endingText(id, demotion);

/** A drain needs the broker to transfer its leaders and delete its replicas, which a hung disk prevents. */
export function degradedDrainNote(status: ClusterOverview, draining: readonly number[]): string {
  const broker = demotedBrokers(status).find(({ id, demotion }) => draining.includes(id) && isAutomatic(demotion));
  return broker === undefined
    ? ""
    : ` Broker ${broker.id} is demoted, and its fault may delay the drain; see Degraded.`;
}
