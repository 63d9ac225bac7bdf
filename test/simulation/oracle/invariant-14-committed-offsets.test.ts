import { expect, test } from "@jest/globals";
import { Facts } from "./facts.ts";
import { CommittedOffsets } from "./invariant-14-committed-offsets.ts";

/** Marks 10/11 and 20/21 are confirmed, a client requests the offset, and mark 30/31 starts before the response. */
function breaks(response: number, isLaterConfirmed: boolean | null): boolean {
  let nowMs = 0;
  const facts = new Facts(() => nowMs++);
  const offsets = new CommittedOffsets(facts);
  offsets.marking("g", { staged: 10, plain: 11 })(true);
  offsets.marking("g", { staged: 20, plain: 21 })(true);
  const respond = offsets.askingMark("g");
  const end = offsets.marking("g", { staged: 30, plain: 31 });
  if (isLaterConfirmed !== null) end(isLaterConfirmed);
  respond(response);
  return facts.violation !== null;
}

test.each([
  [null, [21, 31]],
  [true, [21, 31]],
  [false, [21, 30, 31]],
])("invariant 14 checks a response that a later mark overtook (confirmed: %s)", (isConfirmed, allowed) => {
  expect([-1, 10, 11, 20, 21, 30, 31].filter((offset) => !breaks(offset, isConfirmed))).toEqual(allowed);
});
