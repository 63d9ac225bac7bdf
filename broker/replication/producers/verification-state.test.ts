import { expect, test } from "@jest/globals";
import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { GUARDS_MAX, Verification } from "./verification-state.ts";

test("a leader keeps guards for the newest transactions that are about to start, however many never start", () => {
  const verification = new Verification();
  const attempts = Array.from({ length: GUARDS_MAX + 1 }, (_, id) => {
    const producer = { id, epoch: 0, baseSequence: 0 };
    const batch = buildBatch([{ value: "v", timestamp: 1 }], { producer, isTransactional: true });
    const asked = verification.begin(batch, { nowMs: 0 });
    assert(asked?.kind === "unverified", "a first batch is verified");
    return () => verification.begin(batch, { nowMs: 0, guard: asked.guard });
  });
  expect(attempts[0]?.()).toEqual({ kind: "refused", errorCode: kafkaErrors.INVALID_TXN_STATE });
  expect(attempts[1]?.()).toBeNull();
});
