import type { BrokerId } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { type Demotion, type DemotionObstacle, isAutomatic } from "#contract/demotion.ts";
import type { Change } from "../changes.ts";
import { type BrokerRecord, clusterConfigOf, type State, UNKNOWN_STORAGE } from "../state.ts";

export function demotionChange(record: BrokerRecord, demotion: Demotion | undefined): Change {
  const { demotion: _, ...undemoted } = record;
  return { kind: "broker", broker: demotion === undefined ? undemoted : { ...undemoted, demotion } };
}

/** While this is false, no automatic demotion starts, and the running ones end. */
export const demotesAutomatically = (state: State): boolean => clusterConfigOf(state).brokerDemotionEnable;

/** A restart alone repairs nothing, but a new volume ends an automatic demotion. */
export function demotionAfterRestart(known: BrokerRecord, { storageId }: Registration): Demotion | undefined {
  const hasNewVolume = known.storageId !== UNKNOWN_STORAGE && known.storageId !== storageId;
  return hasNewVolume && isAutomatic(known.demotion) ? undefined : known.demotion;
}

/** The running, automatically demoted brokers that are not on the node of all `suspects`. */
export function rivalDemotions(state: State, suspects: readonly BrokerId[]): BrokerRecord[] {
  const sharesNode = ({ node }: BrokerRecord): boolean =>
    node !== undefined && suspects.every((id) => state.brokers.get(id)?.node === node);
  const demoted = [...state.brokers.values()].filter(({ demotion, isFenced }) => isAutomatic(demotion) && !isFenced);
  // All brokers of a small cluster may share one node.
  return leavesEnoughBrokers(state, suspects) ? demoted.filter((record) => !sharesNode(record)) : demoted;
}

/** At most half of the running brokers are demoted by a verdict. */
function leavesEnoughBrokers(state: State, suspects: readonly BrokerId[]): boolean {
  const running = [...state.brokers.values()].filter(({ isFenced }) => !isFenced);
  const demotedCount = running.filter(({ id, demotion }) => demotion !== undefined || suspects.includes(id)).length;
  return 2 * demotedCount <= running.length;
}

/** Why these degraded brokers of one node cannot be demoted; null if they can. */
export function demotionObstacle(
  state: State,
  suspects: readonly BrokerId[],
  { isHanging, isBackingOff }: { isHanging: boolean; isBackingOff: boolean },
): DemotionObstacle | null {
  if (!demotesAutomatically(state)) return "Disabled";
  if (rivalDemotions(state, suspects).length > 0) return "OtherBrokerDemoted";
  // The remaining obstacles preserve the cluster's capacity, to which a broker that hangs adds nothing.
  if (isHanging) return null;
  if (!leavesEnoughBrokers(state, suspects)) return "OtherBrokerDemoted";
  return isBackingOff ? "BackingOff" : null;
}
