import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { BundleContents, type Collected, LOG_BYTES_MAX } from "./bundle-contents.ts";
import { collectLocal } from "./local-sources.ts";

const line = `${JSON.stringify({ level: "warn", timestamp: "t", message: "quoted MARKER-password" })}\n`;
const stopped = { pid: null, incarnation: null };
const url = "http://127.0.0.1:1";
const clusterFile = JSON.stringify({
  bootstrap: "",
  clusterId: "c",
  supervisor: { pid: 1 },
  controller: { ...stopped, url },
  brokers: [0, 1, 2].map((id) => ({ ...stopped, id, kafka: "", http: url })),
});

/** The bundle of a stopped cluster with these files. It has no planted secret. */
async function bundleOf(files: Readonly<Record<string, string>>): Promise<Collected> {
  const data = mkdtempSync(path.join(tmpdir(), "tidemark-bundle-"));
  try {
    for (const [name, text] of Object.entries({ "admin-password": "MARKER-password", ...files })) {
      mkdirSync(path.dirname(path.join(data, name)), { recursive: true });
      writeFileSync(path.join(data, name), text);
    }
    const contents = new BundleContents(nodeClock);
    await collectLocal(contents, data);
    const bundle = contents.finish();
    expect(JSON.stringify({ ...bundle, files: [...bundle.files] }).includes("MARKER")).toBe(false);
    return bundle;
  } finally {
    rmSync(data, { recursive: true });
  }
}

test("logs that are missing, unreadable or shortened are listed, and the others are kept", async () => {
  const { files, missing, incomplete } = await bundleOf({
    "cluster.json": clusterFile,
    "logs/controller.log": line,
    "logs/broker-0.log": `${"x".repeat(LOG_BYTES_MAX)}\n${line}`,
    "logs/broker-1.log/file": "",
  });
  for (const name of ["controller", "broker-0"]) expect(files.get(`logs/${name}.log`)).toContain("quoted ***");
  expect(incomplete).toEqual([{ file: "logs/broker-0.log", reason: "only the newest lines are included" }]);
  expect(missing.filter(({ file }) => file.startsWith("logs/"))).toEqual([
    { file: "logs/broker-1.log", reason: "it is not a regular file" },
    { file: "logs/broker-2.log", reason: "the file does not exist" },
  ]);
});

test("a directory without logs lists them as missing", async () => {
  expect((await bundleOf({})).missing).toContainEqual({ file: "logs/", reason: "there are no log files" });
});

test("an unreadable token withholds the logs, and the password is still masked in the other files", async () => {
  const identity = JSON.stringify({ message: "quoted MARKER-password" });
  const { files, missing } = await bundleOf({ "token/file": "", "identity.json": identity, "logs/console.log": line });
  expect([...files.keys()]).toEqual(["identity.json"]);
  expect(missing).toContainEqual({ file: "logs/", reason: expect.stringContaining("token") });
});
