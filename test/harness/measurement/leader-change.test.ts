import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { requestError, withStableLeaders } from "./leader-change.ts";

const notLeader = requestError("not the leader", kafkaErrors.NOT_LEADER_OR_FOLLOWER);

/** Resolves to the number of discarded measurements. */
function measureAfter(...errors: Error[]): Promise<number> {
  let discarded = 0;
  const measure = (): Promise<number> =>
    errors.length > 0 ? Promise.reject(errors.shift()) : Promise.resolve(discarded);
  return withStableLeaders(measure, () => discarded++);
}

test("a measurement during which a leader changed is reported and repeated", async () => {
  expect(await measureAfter(notLeader, new Error("timed out", { cause: notLeader }))).toBe(2);
});

test("the third leader change fails the run", async () => {
  await expect(measureAfter(notLeader, notLeader, notLeader)).rejects.toBe(notLeader);
});

test("any other error fails the run at once", async () => {
  await expect(measureAfter(requestError("corrupt", kafkaErrors.CORRUPT_MESSAGE))).rejects.toThrow("corrupt");
});
