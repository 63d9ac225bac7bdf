import { expect, test } from "@jest/globals";
import { isLoopback } from "./address-text.ts";

test("only localhost and valid loopback addresses are loopback hosts", () => {
  const loopback = ["localhost", "::1", "127.0.0.1", "127.255.249.199"];
  const others = ["", "128.0.0.1", "127.0.0.256", "127.0.0.01", "127.0.0.1.example.com", "localhost.example.com"];
  expect([...loopback, ...others].filter(isLoopback)).toEqual(loopback);
});
