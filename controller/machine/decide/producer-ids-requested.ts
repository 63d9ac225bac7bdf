import { raisedProducerIdBound } from "../backup/backup-row.ts";
import { type Decision, decided } from "../decision.ts";
import type { State } from "../state.ts";

/** Producer ids are handed to brokers in blocks of this many. */
const PRODUCER_ID_BLOCK = 1000;

export function decideProducerIdsRequested(state: State): Decision {
  const first = state.nextProducerId;
  const bound = raisedProducerIdBound(state, first + PRODUCER_ID_BLOCK);
  return decided([...bound, { kind: "nextProducerId", value: first + PRODUCER_ID_BLOCK }], {
    kind: "admin",
    response: { kind: "allocateProducerIds", first, count: PRODUCER_ID_BLOCK },
  });
}
