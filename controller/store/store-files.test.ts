import { expect, test } from "@jest/globals";
import { encodeRecord } from "#base/checked-record.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, storedOf } from "../machine/state.ts";
import { rowWith } from "../machine/testing/rows.ts";
import { JOURNAL, readStoreFiles, SNAPSHOT } from "./store-files.ts";

const { removed: _, ...row } = { ...rowWith(), later: 1 };
const written = { format: 1, version: FIRST_VERSION, writer: "w" };

test.each<[string, Record<string, Uint8Array>]>([
  ["journal", { [JOURNAL]: encodeRecord(1, { ...written, changes: [{ kind: "partition", row }] }) }],
  [
    "snapshot",
    {
      [SNAPSHOT]: encodeRecord(1, { ...written, state: { ...EMPTY_STORED_STATE, partitions: [row] } }),
      [JOURNAL]: new Uint8Array(),
    },
  ],
])("a row of the oldest %s has no removed brokers, and keeps its unknown fields", async (_file, files) => {
  const { state } = await readStoreFiles({ readFile: async (name) => files[name] ?? null });
  expect(storedOf(state).partitions).toEqual([{ ...row, removed: [] }]);
});
