import { abilitiesOf as original, SYNCS_BY_DEFAULT } from "#contract/abilities.ts";

export * from "#contract/abilities.ts";

/** Set by the run. It is asked during an event of the broker that registers. */
export const registering = { isOld: (): boolean => false };

/** An old broker stands in for 0.7.0: it ends the synced default, but runs this version's code. */
export const abilitiesOf: typeof original = (stores) =>
  registering.isOld() ? original(stores).filter((ability) => ability !== SYNCS_BY_DEFAULT) : original(stores);
