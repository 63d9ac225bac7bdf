import { FIRST_OFFSET, NO_EPOCH } from "#base/ids.ts";
import { readShareGroupState } from "#protocol/apis/84-read-share-group-state.ts";
import { handler } from "../handler.ts";
import { decideOnShares, outcomeOf } from "./share-state-calls.ts";

/*
 * ReadShareGroupState: 0, at the share coordinator of each partition.
 *
 * Behaviour: the leader of a partition asks when it begins to serve the group. From then on the writes of earlier
 * leaders get FENCED_LEADER_EPOCH.
 */

export const readShareGroupStateHandler = handler(
  readShareGroupState,
  { served: { min: 0, max: 0 } },
  (request, call, broker) =>
    decideOnShares(
      request,
      { call, broker },
      {
        eventOf: ({ leaderEpoch }) => ({ kind: "read", leaderEpoch }),
        resultOf: (answer, asked) => ({
          ...outcomeOf(answer, asked),
          stateEpoch: answer.state?.stateEpoch ?? 0,
          startOffset: answer.state?.startOffset ?? FIRST_OFFSET,
          stateBatches: [...(answer.state?.batches ?? [])],
          writerEpoch: answer.state?.writerEpoch ?? NO_EPOCH,
          stateVersion: answer.state && {
            createdMs: answer.state.createdMs,
            snapshotEpoch: answer.state.snapshotEpoch,
          },
        }),
      },
    ),
);
