import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { advertisedListenersIn } from "./advertised-file.ts";

const directory = mkdtempSync(path.join(tmpdir(), "advertised-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("the start waits while the file is missing or empty", async () => {
  const [clock, file] = [new FakeClock(), path.join(directory, "late")];
  const listeners = advertisedListenersIn(file, clock);
  for (const content of ["", "HOST://localhost:1\n"]) {
    writeFileSync(file, content);
    await clock.advance(100);
  }
  expect(await listeners).toBe("HOST://localhost:1");
});

test("the start fails if the file never arrives", async () => {
  const clock = new FakeClock();
  const error = advertisedListenersIn(path.join(directory, "never"), clock).catch(String);
  await clock.advance(60_000);
  expect(await error).toContain("is missing or empty after 60 s; write NAME://host:port to it");
});
