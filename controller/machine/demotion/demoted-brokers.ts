import { canAll, DEMOTION } from "#contract/abilities.ts";
import type { Registration } from "#contract/control.ts";
import { type Demotion, isAutomatic } from "#contract/demotion.ts";
import type { Change } from "../changes.ts";
import { type BrokerRecord, clusterConfigOf, type State, UNKNOWN_STORAGE } from "../state.ts";

/** A leader of an older version would keep proposing a demoted follower, and its commits would wait for that follower. */
export const supportsDemotion = (state: State): boolean => canAll([...state.brokers.values()], DEMOTION);

export function demotionChange(record: BrokerRecord, demotion: Demotion | undefined): Change {
  const { demotion: _, ...undemoted } = record;
  return { kind: "broker", broker: demotion === undefined ? undemoted : { ...undemoted, demotion } };
}

/** Whether the demotion must end, because a broker was rolled back or automatic demotion was turned off. */
export const isObsolete = (state: State, demotion: Demotion): boolean =>
  !supportsDemotion(state) || (isAutomatic(demotion) && !clusterConfigOf(state).brokerDemotionEnable);

/** A restart alone repairs nothing. A new volume ends an automatic demotion, because the evidence is about the old one. */
export function demotionAfterRestart(known: BrokerRecord, { storageId }: Registration): Demotion | undefined {
  const hasNewVolume = known.storageId !== UNKNOWN_STORAGE && known.storageId !== storageId;
  return hasNewVolume && isAutomatic(known.demotion) ? undefined : known.demotion;
}
