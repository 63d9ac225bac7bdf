import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { isInSlab, type Lease, leaseOf, outsideSlabs, SlabPool } from "./slab-pool.ts";

/** Two arenas of 64 KiB, with slabs from 128 bytes to 16 KiB. */
const newPool = (): SlabPool => new SlabPool({ pageBytes: 32, limitBytes: 128 * 1024, poisons: true });

test("a slab is reused only after every holder has released it, however often one of them does", () => {
  const pool = newPool();
  const first = pool.take(1000)!;
  const second = leaseOf(first.bytes.fill(1).subarray(990))!;
  first.release();
  first.release();
  pool.take(1000)!.bytes.fill(2);
  expect(new Set(first.bytes)).toEqual(new Set([1]));
  second.release();
  expect(first.bytes).not.toContain(1);
  expect(pool.take(1000)!.bytes.byteOffset).toBe(first.bytes.byteOffset);
});

test("a view on a released slab can be neither leased nor copied", () => {
  const lease = newPool().take(1000)!;
  const copy = outsideSlabs(lease.bytes.fill(1));
  lease.release();
  expect(() => leaseOf(lease.bytes)).toThrow("only while leased");
  expect(() => outsideSlabs(lease.bytes)).toThrow("only while leased");
  expect([copy[999], isInSlab(copy), leaseOf(copy)]).toEqual([1, false, null]);
});

test("slabs of mixed sizes never overlap, and a full pool gives none", () => {
  const pool = newPool();
  const held: (Lease | null)[] = [];
  for (let step = 0; step < 1000; step++) {
    const index = (step * 7 + (step >> 5)) % 31;
    expect(held[index]?.bytes.every((byte) => byte === index) ?? true).toBe(true);
    held[index]?.release();
    held[index] = pool.take(128 + ((step * 7919) % 12_000));
    held[index]?.bytes.fill(index);
  }
  expect([held.includes(null), pool.sizeBytes]).toEqual([true, pool.limitBytes]);
  for (const lease of held) lease?.release();
  expect(pool.usedBytes).toBe(0);
});

test("small and very large sizes get no slab, and take no memory", () => {
  const pool = newPool();
  expect([pool.take(127), pool.take(16 * 1024 + 1), pool.sizeBytes]).toEqual([null, null, 0]);
});

test("an eighth of the pool may wait for sockets, and a shared slab counts once", () => {
  const pool = newPool();
  const [first, other] = [pool.take(10_000)!, pool.take(10_000)!];
  const second = leaseOf(first.bytes)!;
  expect([first.tryWait(), second.tryWait(), other.tryWait()]).toEqual([true, true, false]);
  first.release();
  second.release();
  expect(other.tryWait()).toBe(true);
});

test("a garbage collection frees the arenas without leases", () => {
  const program = `
    import { setImmediate } from "node:timers/promises";
    const { SlabPool, releaseAll } = await import(process.argv[1]);
    const pool = new SlabPool({ limitBytes: 2 ** 25 });
    const kept = pool.take(2 ** 20);
    (() => releaseAll(Array.from({ length: 31 }, () => pool.take(2 ** 20))))();
    const before = pool.sizeBytes;
    for (let round = 0; round < 10; round++) await setImmediate().then(() => gc());
    const isShared = pool.take(2 ** 20).bytes.buffer === kept.bytes.buffer;
    process.stdout.write([before >> 20, pool.sizeBytes >> 20, isShared].join());`;
  const module = new URL("./slab-pool.ts", import.meta.url).href;
  const output = execFileSync(process.execPath, ["--expose-gc", "--input-type=module", "-e", program, module]);
  expect(String(output)).toBe("32,8,true");
});
