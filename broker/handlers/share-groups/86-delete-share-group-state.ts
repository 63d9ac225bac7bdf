import { deleteShareGroupState } from "#protocol/apis/86-delete-share-group-state.ts";
import { handler } from "../handler.ts";
import { decideOnShares, outcomeOf } from "./share-state-calls.ts";

/*
 * DeleteShareGroupState: 0, at the share coordinator of each partition.
 *
 * Behaviour: a state that is not there counts as deleted. NOT_COORDINATOR for an attempt that a later deletion of the
 * group has superseded, as in InitializeShareGroupState.
 */

export const deleteShareGroupStateHandler = handler(
  deleteShareGroupState,
  { served: { min: 0, max: 0 } },
  (request, call, broker) =>
    decideOnShares(request, { call, broker }, { eventOf: () => ({ kind: "delete" }), resultOf: outcomeOf }),
);
