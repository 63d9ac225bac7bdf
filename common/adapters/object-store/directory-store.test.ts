import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { DirectoryStore } from "./directory-store.ts";

test("only the owner can read a cluster's objects, also those that an older version wrote", async () => {
  const root = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
  mkdirSync(path.join(root, "cluster"), 0o755);
  const store = new DirectoryStore({ kind: "directory", path: root });
  await store.put("cluster/a/b", { sizeBytes: 0, md5: createHash("md5").digest(), chunks: () => [] });
  const modes = ["cluster", "cluster/a", "cluster/a/b"].map((name) => statSync(path.join(root, name)).mode & 0o777);
  rmSync(root, { recursive: true });
  expect(modes).toEqual([0o700, 0o700, 0o600]);
});
