import { type LeaderEpoch, NO_OFFSET } from "#base/ids.ts";
import { endedCount } from "../../groups/share/coordinator/state-batches.ts";
import { readShareGroupStateSummary } from "#protocol/apis/87-read-share-group-state-summary.ts";
import { handler } from "../handler.ts";
import { decideOnShares, outcomeOf } from "./share-state-calls.ts";

/*
 * ReadShareGroupStateSummary: 0–1, at the share coordinator of each partition.
 *
 * Behaviour: for those who describe a group. No writer is fenced by it. A partition without a state has the start −1.
 */

export const readShareGroupStateSummaryHandler = handler(
  readShareGroupStateSummary,
  { served: { min: 0, max: 1 } },
  (request, call, broker) =>
    decideOnShares(
      request,
      { call, broker },
      {
        eventOf: () => ({ kind: "summarize" }),
        resultOf: (answer, asked) => ({
          ...outcomeOf(answer, asked),
          stateEpoch: answer.state?.stateEpoch ?? 0,
          leaderEpoch: answer.state?.leaderEpoch ?? (0 as LeaderEpoch),
          startOffset: answer.state?.startOffset ?? NO_OFFSET,
          deliveryCompleteCount: answer.state === null ? -1 : endedCount(answer.state.batches),
        }),
      },
    ),
);
