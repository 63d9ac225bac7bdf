import { expect, test } from "@jest/globals";
import { entityIn, entityText, quotaChangeIn } from "./quota-form.ts";

test("a star selects the default, and a principal its user", () => {
  const entity = entityIn(["user", "client-id"], { user: "User:alice", "client-id": "*", ip: "10.0.0.1" });
  expect(entity).toEqual({ user: "alice", "client-id": null });
  expect(entityText(entity)).toBe("user alice, default client id");
});

test("only edited fields are changed, and an emptied field removes its quota", () => {
  const before = { producer_byte_rate: 1000, consumer_byte_rate: 2000 };
  const fields = {
    producer_byte_rate: "1 kB",
    consumer_byte_rate: " ",
    request_percentage: "12.5",
    connection_creation_rate: "7",
  };
  expect(quotaChangeIn({ user: "alice" }, { fields, before }).values).toEqual({
    consumer_byte_rate: null,
    request_percentage: 12.5,
  });
});
