import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { KafkaError, throwIfPermanent } from "./errors.ts";

test("a nested bug is thrown as it is; an unreachable broker is not a bug", () => {
  const bug = new TypeError("x is not a function");
  const nested = new AggregateError([new Error("closed"), new Error("failed", { cause: bug })], "Cannot connect");
  expect(() => throwIfPermanent(nested)).toThrow(bug);
  const away = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
  expect(() =>
    throwIfPermanent(new AggregateError([away, new RangeError("port 99999")], "Cannot connect")),
  ).not.toThrow();
});

test("an error code with an empty message is reported by its name", () => {
  const { message, description } = new KafkaError(kafkaErrors.NON_EMPTY_GROUP, "");
  expect([message, description]).toEqual(["NON_EMPTY_GROUP", "NON_EMPTY_GROUP"]);
});
