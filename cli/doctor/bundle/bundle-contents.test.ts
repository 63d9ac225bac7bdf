import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BundleContents, LOG_BYTES_MAX } from "./bundle-contents.ts";
import { maskOf } from "./secret-masks.ts";

const logLine = (fields: object): string => JSON.stringify({ level: "info", timestamp: "t", ...fields });

async function filteredLog(text: string): Promise<string> {
  const contents = new BundleContents(new FakeClock());
  await contents.log("log", async () => text);
  return contents.finish().files.get("log")!;
}

test.each([
  "https://user:MARKER@host/",
  "https://user:a/b@MARKER@host",
  "user:MARKER@host:9092",
  "https://host/hooks/MARKER",
  "https://host?sig=MARKER",
  "http://127.0.0.1:10292/#MARKER",
  'ScramLoginModule required username="a" password="x MARKER";',
  '{"clientSecret":"MARKER"}',
  "AWS_SECRET_ACCESS_KEY=MARKER",
  "Authorization: Bearer MARKERMARKER",
  "eyJhbGciOiJSUzI1NiJ9.MARKER.MARKER",
  "-----BEGIN PRIVATE KEY-----\nMARKER\n-----END PRIVATE KEY-----",
  "SCRAM-SHA-256$4096:MARKER$MARKER:MARKER",
  "salt=MARKER,stored_key=MARKER,server_key=MARKER",
  `Unexpected token 'M', "MARKER" is not valid JSON`,
  'invalid value "MARKER" for retention.ms',
])("a message that quotes %j is masked", async (quoted) => {
  const log = await filteredLog(logLine({ message: `request failed: ${quoted}` }));
  expect(log).toContain("request failed");
  expect(log).not.toContain("MARKER");
});

test("a log keeps allowed fields and stack traces, and omits other fields and other output", async () => {
  const kept = [
    logLine({ message: "serving", principal: "User:a@example.com", topic: "orders", bytes: 7 }),
    "    at run (file:///app/broker.js:1:2)",
  ];
  const fields = { record: "MARKER", value: { name: "MARKER" }, storedKey: "MARKER", password: 1234 };
  const log = await filteredLog([...kept, logLine(fields), "MARKER", '{"name":"MARKER"}'].join("\n"));
  expect(log.split("\n").slice(0, 2)).toEqual(kept);
  expect(log).not.toMatch(/MARKER|1234/);
});

test("a long log keeps its newest lines", async () => {
  const log = await filteredLog(
    `${logLine({ message: "old ".repeat(LOG_BYTES_MAX) })}\n${logLine({ message: "new" })}`,
  );
  expect(log).toBe(`(omitted)\n${logLine({ message: "new" })}\n`);
});

test("a source that fails, hangs or is too large is listed, and the other files are kept", async () => {
  const clock = new FakeClock();
  const contents = new BundleContents(clock, { timeMs: 1000, sizeBytes: 100 });
  const collected = Promise.all([
    contents.json("fails", () => Promise.reject(new Error("https://user:MARKER@host"))),
    contents.json("hangs", () => new Promise<object>(() => {})),
    contents.metrics("large", async () => "metric 1\n".repeat(10)),
    contents.json("small", async () => ({ name: "a" })),
  ]);
  await clock.advance(1000);
  await collected;
  const { files, missing } = contents.finish();
  expect([...files.keys()]).toEqual(["small"]);
  expect(missing).toEqual([
    { file: "fails", reason: "Error: https://host" },
    { file: "hangs", reason: "the time limit of 1 s was reached" },
    { file: "large", reason: expect.stringContaining("the size limit") },
  ]);
});

test("requests that hang do not keep later files from being read", async () => {
  const clock = new FakeClock();
  const contents = new BundleContents(clock);
  const hang = (file: string, mayHang: boolean) => contents.log(file, () => new Promise(() => {}), { mayHang });
  // The first 24 hang unexpectedly.
  const hanging = Array.from({ length: 100 }, (_, id) => hang(`log-${id}`, id >= 24));
  const collected = Promise.all([...hanging, contents.json("later", async () => ({}))]);
  for (let second = 0; second < 60; second++) await clock.advance(1000);
  await collected;
  const { files, missing } = contents.finish();
  expect([[...files.keys()], missing.length]).toEqual([["later"], 100]);
});

test("a large file that was read first does not displace smaller ones", async () => {
  const contents = new BundleContents(new FakeClock(), { timeMs: 1000, sizeBytes: 100 });
  await contents.json("large", async () => ({ name: "a".repeat(80) }));
  for (const file of ["a", "b"]) await contents.metrics(file, async () => "metric 1\n");
  const { files, missing } = contents.finish();
  expect([[...files.keys()], missing.map(({ file }) => file)]).toEqual([["a", "b"], ["large"]]);
});

test("a deeply nested value is omitted, and the rest of its log is kept", async () => {
  const nested = `${"[".repeat(50_000)}"MARKER"${"]".repeat(50_000)}`;
  const fields = `"name":${nested},"value":${nested},"config":{"retention.ms":${nested}}`;
  const log = await filteredLog(`{"level":"info","timestamp":"t","message":"kept",${fields}}`);
  expect(log).toContain("kept");
  expect(log).not.toContain("MARKER");
});

test("a profile that hangs leaves time for the other files", async () => {
  const clock = new FakeClock();
  const contents = new BundleContents(clock);
  const collected = contents
    .cpuProfile("profile", () => new Promise<string>(() => {}))
    .then(() => contents.json("later", async () => ({})));
  await clock.advance(30_000);
  await collected;
  const { files, missing } = contents.finish();
  expect([...files.keys()]).toEqual(["later"]);
  expect(missing).toEqual([{ file: "profile", reason: "the time limit of 30 s was reached" }]);
});

test.each([
  ["hunter2 hunter2.more,hunter2", "*** ***,***"],
  ["hunter22 a-hunter2 short", "hunter22 a-hunter2 short"],
  ["x0123456789abcdef0123456789abcdefx", "x******x"],
])("the longest omitted value is masked, and a short one only as a word: %s", (text, masked) => {
  expect(maskOf(["short", "hunter2", "hunter2.more", "0123456789abcdef"])(text)).toBe(masked);
});
