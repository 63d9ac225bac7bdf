import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import { voteOnEpochs } from "./epoch-vote.ts";

test("the last batch of an epoch is damaged if it has the next epoch, even by a record without a checksum", () => {
  const recorded = new LeaderEpochCache();
  recorded.assign(leaderEpoch(8), offset(0));
  recorded.assign(leaderEpoch(10), offset(6));
  const stretch = (from: number, to: number, epoch: number) => ({
    from: offset(from),
    to: offset(to),
    epoch: leaderEpoch(epoch),
    batches: to - from,
  });
  const known = { known: new LeaderEpochCache(), knownEnd: offset(0) };
  const vote = voteOnEpochs(
    [stretch(0, 5, 8), stretch(5, 6, 10), stretch(6, 9, 10)],
    { ...known, recorded, isChecked: false, recordedEnd: 6, reliableFrom: Infinity },
    { canKeep: () => true, wasDamaged: () => false },
  );
  expect([vote.damaged, vote.epochs.entries()]).toEqual([[{ from: 5, to: 6 }], recorded.entries()]);
});
