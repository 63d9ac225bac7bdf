import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { idleCpuProbe } from "./idle-cpu.ts";

const directory = mkdtempSync(join(tmpdir(), "tidemark-idle-cpu-"));
const path = join(directory, "loadavg");
afterAll(() => rmSync(directory, { recursive: true }));

test("a CPU is idle while fewer threads are runnable than there are CPUs", () => {
  const hasIdleCpu = idleCpuProbe({ path, cpus: 4 });
  const answers = [1, 4, 12, 3].map((runnable) => {
    writeFileSync(path, `9.20 0.18 0.12 ${runnable}/80 11206\n`);
    return hasIdleCpu();
  });
  expect(answers).toEqual([true, false, false, true]);
});

test("no CPU is idle on a system that does not count runnable threads", () => {
  writeFileSync(path, "0.00 0.00 0.00 0/0 0\n");
  expect(idleCpuProbe({ path, cpus: 4 })()).toBe(false);
  expect(idleCpuProbe({ path: join(directory, "missing"), cpus: 4 })()).toBe(false);
});
