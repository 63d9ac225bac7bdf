import { judgeDirectory } from "../../../broker/storage/directory/decide/judgement.ts";
import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";

test.each(["checkpoints", "checkpoints.crc"])("the stored synced and missing ends are readable without %s", (lost) => {
  const text = readFileSync(path.join(import.meta.dirname, "synced-ends.json"), "utf8");
  const stored = Object.entries(JSON.parse(text) as Record<string, string>).filter(([name]) => name !== lost);
  const { checkpoints, state } = judgeDirectory(new Map(stored.map(([name, content]) => [name, Buffer.from(content)])));
  expect(checkpoints.get("orders-0")).toMatchObject({ recoveryPoint: 2, syncedEnd: 5, missingEnd: 8 });
  // Version 0.2.0 would preserve a field of the state.
  expect(state).not.toHaveProperty("syncedEnds");
});
