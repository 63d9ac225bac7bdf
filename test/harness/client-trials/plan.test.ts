import { expect, test } from "@jest/globals";
import { selectionOf } from "./plan.ts";

test("an omitted option selects everything", () => {
  expect(selectionOf(["--faults", "stop,kill", "--clients", "java"])).toEqual({
    systems: ["checkout", "release", "kafka"],
    clients: ["java"],
    faults: ["kill", "stop"],
  });
});

test.each(["crash", ""])("the fault %j is rejected with the list of faults", (name) => {
  expect(() => selectionOf(["--faults", name])).toThrow("--faults must be a subset of none,kill,freeze,stop");
});
