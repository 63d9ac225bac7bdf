import type { BrokerId } from "#base/ids.ts";
import { type Able, can, DEAD_LETTERS } from "#contract/abilities.ts";
import type { BrokerRow, MetadataVersion } from "#contract/rows.ts";
import type { History } from "./history.ts";

/** The oldest release whose brokers may join a cluster (docs/adr/0021). */
export const OLDEST_RELEASE = "0.7.0";

/** Brokers of 0.7.0 send no release number, but they are the first with this ability. */
export const isOldBroker = (broker: Able): boolean => !can(broker, DEAD_LETTERS);

/**
 * The brokers that may still run a release before `OLDEST_RELEASE`. A row changes only when its broker registers, so an
 * old row proves nothing once a controller that rejects old brokers has taken over.
 */
export function possiblyOldBrokers(stored: {
  readonly brokers: Iterable<BrokerRow>;
  readonly history: History;
  readonly version: MetadataVersion;
}): BrokerId[] {
  if (stored.history.checkedEpoch === stored.version.controllerEpoch) return [];
  return [...stored.brokers].filter(isOldBroker).map(({ id }) => id);
}
