import { expect, test } from "@jest/globals";
import { TidemarkError } from "../base/errors.ts";
import { readOrDamaged } from "./stored-file.ts";

const CONTENT = new TextEncoder().encode("intact");

const diskThatFails = (times: number) => ({
  readFile: async () => {
    if (times-- > 0) throw new TidemarkError("DISK_FAILED", "input/output error");
    return CONTENT;
  },
});

test("a transient read error does not make a file count as damaged", async () => {
  expect(await readOrDamaged(diskThatFails(5), "file")).toEqual(CONTENT);
});

test("a file that stays unreadable is neither intact nor missing", async () => {
  expect([null, CONTENT]).not.toContainEqual(await readOrDamaged(diskThatFails(Number.POSITIVE_INFINITY), "file"));
});

test("a shortage of file descriptors says nothing about a file", async () => {
  const error = new TidemarkError("DISK_FAILED", "too many open files", { cause: { code: "EMFILE" } });
  await expect(readOrDamaged({ readFile: () => Promise.reject(error) }, "file")).rejects.toBe(error);
});
