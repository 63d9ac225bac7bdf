import { expect, test } from "@jest/globals";
import { assignedPartitions } from "./member-assignment.ts";

/** Version 0: partition 3 of topic t, without user data. */
const ASSIGNMENT = Buffer.from("0000 00000001 000174 00000001 00000003 ffffffff".replaceAll(" ", ""), "hex");

test("a consumer's assignment names its partitions", () => {
  expect(assignedPartitions("consumer", ASSIGNMENT)).toEqual([{ topic: "t", partition: 3 }]);
});

test("an assignment of another protocol, or one that cannot be decoded, names none", () => {
  expect(assignedPartitions("connect", ASSIGNMENT)).toEqual([]);
  expect(assignedPartitions("consumer", Buffer.from('{"version":1}'))).toEqual([]);
  expect(assignedPartitions("consumer", Buffer.from("00007fffffff", "hex"))).toEqual([]);
});
