import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, jest, test } from "@jest/globals";
import { caCertificatesOf, credentialsIn, renewTls } from "./tls-files.ts";

const DAY_MS = 86_400_000;
const data = mkdtempSync(path.join(tmpdir(), "tidemark-tls-"));
afterAll(() => {
  jest.useRealTimers();
  rmSync(data, { recursive: true });
});

test("a local cluster that was stopped until its certificate expired gets a new one from the same CA", async () => {
  await renewTls(data, "local");
  const trusted = caCertificatesOf(data);
  jest.useFakeTimers({ now: Date.now() + 200 * DAY_MS });
  expect(() => credentialsIn(data)).toThrow("expired");
  await renewTls(data, "local");
  expect(credentialsIn(data)?.validToMs).toBeGreaterThan(Date.now() + 60 * DAY_MS);
  expect(caCertificatesOf(data)).toBe(trusted);
});
