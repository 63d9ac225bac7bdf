import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "@jest/globals";
import { isListening } from "./holder-probe.ts";

test("a holder counts as listening while its port is open, even if it never responds", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await isListening(address, 10_000)).toBe(true);
  await once(server.close(), "close");
  expect(await isListening(address, 10_000)).toBe(false);
});

test.each(["", "127.0.0.1", ":80", "127.0.0.1:70000"])("the malformed address %j is not listening", async (address) => {
  expect(await isListening(address, 10_000)).toBe(false);
});
