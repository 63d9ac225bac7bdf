import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { judgeDirectory } from "../../../broker/storage/directory/decide/judgement.ts";

test("the stored last deleted record is readable", () => {
  const text = readFileSync(path.join(import.meta.dirname, "last-deleted.json"), "utf8");
  const stored = Object.entries(JSON.parse(text) as Record<string, string>);
  const { checkpoints, state } = judgeDirectory(new Map(stored.map(([name, content]) => [name, Buffer.from(content)])));
  expect(checkpoints.get("orders-0")).toMatchObject({ logStart: 4, lastDeleted: { epoch: 3, endOffset: 4 } });
  const lastDeleted = { epoch: 3, endOffset: 4, followerOnlyFrom: 2 };
  expect(checkpoints.get("orders-1")).toMatchObject({ logStart: 4, lastDeleted });
  // An older version would preserve a field of the state, although it moves the log start.
  expect(state).not.toHaveProperty("lastDeleted");
});
