import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { batchOf } from "../testing/log-fixture.ts";
import { ScanBlock } from "./batch-scan.ts";

test.each([0.51, 1, 2])("a scan reads batches of %d blocks about once", async (blocks) => {
  const batch = batchOf(["v".repeat(blocks * 10_000)]);
  const bytes = Buffer.concat(Array.from({ length: 50 }, () => batch));
  const file = { read: async (into: Uint8Array, position: number) => bytes.copy(into, 0, position) };
  const block = new ScanBlock(10_000);
  const visited: number[] = [];
  let readBytes = 0;
  for (let from = 0; from < bytes.length;) {
    const step = await block.scan(
      file,
      { from, to: bytes.length },
      (_, __, { position }) => visited.push(position) > 0,
    );
    readBytes += step.readBytes;
    from = step.position;
  }
  expect(visited).toEqual(Array.from({ length: 50 }, (_, index) => index * batch.length));
  expect(readBytes).toBeLessThan(1.05 * bytes.length);
});

test("a garbage collection between two scans frees the memory of a large batch", () => {
  const program = `
    import { readFileSync } from "node:fs";
    import { setImmediate } from "node:timers/promises";
    const { ScanBlock } = await import(process.argv[1]);
    const bytes = readFileSync(0);
    const file = { read: async (into, position) => bytes.copy(into, 0, position) };
    const block = new ScanBlock(1000);
    const seen = [];
    for (let from = 0; from < bytes.length; await setImmediate().then(() => gc())) {
      const visit = ({ buffer }) => seen.push(new WeakRef(buffer)) > 0;
      from = (await block.scan(file, { from, to: bytes.length }, visit)).position;
    }
    globalThis.block = block;
    process.stdout.write(seen.map((buffer) => (buffer.deref() ? "kept" : "freed")).join());`;
  const input = Buffer.concat([10_000, 10_000, 10].map((size) => batchOf(["v".repeat(size)])));
  const args = ["--expose-gc", "--input-type=module", "-e", program, new URL("./batch-scan.ts", import.meta.url).href];
  expect(String(execFileSync(process.execPath, args, { input }))).toBe("freed,freed,kept");
});
