import { expect, test } from "@jest/globals";
import { causeOf, type Evidence, type LossCause } from "./ledger.ts";

const afterPowerLoss: Evidence = {
  atMs: 0,
  heldBy: [],
  deletedBy: [],
  isStranded: false,
  permit: null,
  present: [0, 1],
  isObsolete: false,
  isDestroyed: false,
  hadPowerLoss: true,
  mustBeSynced: false,
};

test.each<[string, LossCause | null, Partial<Evidence>]>([
  ["no replica has a copy after a power loss", "powerLoss", {}],
  ["no fault explains the loss", "unexcused", { hadPowerLoss: false }],
  ["any replica has a copy", "unexcused", { heldBy: [2] }],
  ["a broker has deleted a copy", "unexcused", { deletedBy: [2] }],
  ["the wait for the last copy has expired", "expiredWait", { heldBy: [2], permit: "expiredWait" }],
  ["an election passes over a present copy", "unexcused", { heldBy: [1, 2], permit: "expiredWait" }],
  ["a present replica has deleted the last copy", "unexcused", { deletedBy: [1], permit: "forcedElection" }],
  ["the only copy follows a lost write", "afterGap", { isStranded: true }],
  ["a copy after a lost write was deleted", "unexcused", { isStranded: true, deletedBy: [2] }],
  ["a record after a gap had to be synced", "unexcused", { isStranded: true, mustBeSynced: true }],
  ["the record had to be synced", "unexcused", { mustBeSynced: true }],
  ["an unclean election follows a missing sync", "unexcused", { mustBeSynced: true, permit: "uncleanElection" }],
  ["faults have destroyed all synced copies", "allCopiesDamaged", { mustBeSynced: true, isDestroyed: true }],
  ["retention has removed the record", null, { heldBy: [2], isObsolete: true }],
])("if %s, the cause of a missing record is %s", (_, cause, evidence) => {
  expect(causeOf({ ...afterPowerLoss, ...evidence })).toBe(cause);
});
