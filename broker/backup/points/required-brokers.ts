import type { BrokerId } from "#base/ids.ts";
import type { BackupHost } from "../backup-host.ts";

/**
 * The brokers that must take part in a complete restore point. A demoted broker that leads nothing has no records to
 * contribute, like a fenced broker. A round must not wait for it, because transactions pause during a round.
 */
export function requiredBrokers({ cluster, me }: Pick<BackupHost, "cluster" | "me">): BrokerId[] {
  const leadsAny = (broker: BrokerId): boolean =>
    cluster.topics().some(({ topicId }) => cluster.partitions(topicId).some(({ leader }) => leader === broker));
  return cluster
    .brokers()
    .filter(({ id, isFenced, demotion }) => !isFenced && (demotion === undefined || id === me || leadsAny(id)))
    .map(({ id }) => id);
}
