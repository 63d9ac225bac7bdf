import { initializeShareGroupState } from "#protocol/apis/83-initialize-share-group-state.ts";
import { handler } from "../handler.ts";
import { decideOnShares, outcomeOf } from "./share-state-calls.ts";

/*
 * InitializeShareGroupState: 0, at the share coordinator of each partition.
 *
 * Behaviour: forgets what the group has done, and begins at the offset that is named. FENCED_STATE_EPOCH for a state
 * epoch that is lower than the last one; with the same one nothing changes. Without an offset a state is only made
 * where there is none.
 */

export const initializeShareGroupStateHandler = handler(
  initializeShareGroupState,
  { served: { min: 0, max: 0 } },
  (request, call, broker) =>
    decideOnShares(
      request,
      { call, broker },
      {
        eventOf: ({ stateEpoch, startOffset }) => ({ kind: "initialize", stateEpoch, startOffset }),
        resultOf: outcomeOf,
      },
    ),
);
