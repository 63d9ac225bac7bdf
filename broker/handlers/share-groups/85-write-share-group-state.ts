import { writeShareGroupState } from "#protocol/apis/85-write-share-group-state.ts";
import { handler } from "../handler.ts";
import { decideOnShares, outcomeOf } from "./share-state-calls.ts";

/*
 * WriteShareGroupState: 0–1, at the share coordinator of each partition.
 *
 * Behaviour: answered when the change is committed to `__share_group_state`. How many records have ended is counted
 * here, not taken from the request.
 */

export const writeShareGroupStateHandler = handler(
  writeShareGroupState,
  { served: { min: 0, max: 1 } },
  (request, call, broker) =>
    decideOnShares(
      request,
      { call, broker },
      {
        eventOf: ({ leaderEpoch, stateEpoch, stateVersion, startOffset, stateBatches: batches }) => ({
          kind: "write",
          leaderEpoch,
          stateEpoch,
          stateVersion: stateVersion ?? undefined,
          startOffset,
          batches,
        }),
        resultOf: outcomeOf,
      },
    ),
);
