import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { State } from "../state.ts";
import { storeOffer } from "../tiering/store-location.ts";
import { withWantedTiering } from "../tiering/topic-tiering.ts";

/**
 * Level-triggered: every topic that asks for tiering and can be tiered becomes tiered. It is not a part of
 * `circumstancesChanged`, because a metadata store that rejects the new format must not hold up elections.
 */
export function decideTieringReviewed(state: State): Decision {
  const offer = storeOffer(state);
  const changes: Change[] = [];
  for (const topic of state.topics.values()) {
    const { tiering } = topic;
    const row =
      tiering?.isEnabled === true && tiering.origin === undefined
        ? { ...topic, tiering: { ...tiering, origin: state.host.storeIdentity } }
        : withWantedTiering(state, topic, offer);
    if (row !== topic) changes.push({ kind: "topic", row });
  }
  return decided(changes);
}
