import { expect, test } from "@jest/globals";
import type { BrokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { NO_QUOTAS } from "#contract/quotas.ts";
import type { DiskShortage } from "#contract/rows.ts";
import { ClientQuotas } from "./client-quotas.ts";
import { DiskSpace, type Space } from "./disk-space.ts";

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

class Disk {
  readonly clock = new FakeClock();
  readonly others = new Map<BrokerId, DiskShortage>();
  looks = 0;
  changes = 0;
  isShort = false;
  copyBytesMax = 0;
  onLimit: (spareBytes: number) => Promise<void> = async () => undefined;
  freeBytesMin = -1;
  readonly watch: DiskSpace;
  space: Space | null;

  constructor(space: Space | null) {
    this.space = space;
    const quotas = new ClientQuotas(this.clock, () => NO_QUOTAS);
    this.watch = new DiskSpace({ clock: this.clock, logger: silent }, quotas, {
      me: 1 as BrokerId,
      look: async () => {
        this.looks++;
        return this.space;
      },
      limitReservations: (spareBytes) => this.onLimit(spareBytes),
      freeBytesMin: () => this.freeBytesMin,
      others: () => this.others,
      onChange: () => {
        this.changes++;
      },
      onChecked: (check) => void Object.assign(this, check),
    });
  }

  /** What the broker makes of so much free space. */
  async with(freeBytes: number): Promise<DiskShortage | null> {
    this.space = { freeBytes, sizeBytes: this.space!.sizeBytes };
    await this.clock.advance(5000);
    return this.watch.shortage;
  }
}

test("reserved space is released before a shortage is reported, also with a high log.min.free.bytes", async () => {
  const disk = new Disk({ freeBytes: 50 * GIB, sizeBytes: 100 * GIB });
  disk.freeBytesMin = 20 * GIB;
  const released = Promise.withResolvers<void>();
  disk.onLimit = async (spareBytes) => (spareBytes > 0 ? undefined : released.promise);
  await disk.watch.start();
  expect([await disk.with(19 * GIB), disk.isShort]).toEqual([null, false]);
  released.resolve();
  expect([await disk.with(19 * GIB), disk.isShort]).toEqual(["slowed", true]);
});

test.each([
  ["a laptop with 2 % left", { freeBytes: 5 * GIB, sizeBytes: 250 * GIB }],
  ["a volume of 1 GiB that is 90 % full", { freeBytes: 100 * MIB, sizeBytes: GIB }],
  ["a tiny disk", { freeBytes: 6 * MIB, sizeBytes: 100 * MIB }],
  ["a disk that tells nothing", null],
])("%s holds nobody back", async (_what, space) => {
  const disk = new Disk(space);
  await disk.watch.start();
  expect([disk.watch.shortage, disk.watch.isEnough]).toEqual([null, true]);
});

test("producers are slowed down, then refused, and served again when there is space", async () => {
  const disk = new Disk({ freeBytes: 10 * GIB, sizeBytes: 100 * GIB });
  await disk.watch.start();
  const [enough, little, none, again] = [65 * MIB, 63 * MIB, 15 * MIB, GIB];
  expect([await disk.with(enough), await disk.with(little), await disk.with(none)]).toEqual([
    null,
    "slowed",
    "refused",
  ]);
  expect([await disk.with(again), disk.changes]).toEqual([null, 3]);
});

test("space is reported as short before producers are throttled", async () => {
  const disk = new Disk({ freeBytes: 10 * GIB, sizeBytes: 100 * GIB });
  await disk.watch.start();
  expect([await disk.with(2 * GIB), disk.isShort]).toEqual([null, false]);
  expect([await disk.with(GIB), disk.isShort]).toEqual([null, true]);
  expect([await disk.with(63 * MIB), disk.isShort]).toEqual(["slowed", true]);
});

test("free space that hovers about a limit changes nothing again and again", async () => {
  const disk = new Disk({ freeBytes: 10 * GIB, sizeBytes: 100 * GIB });
  await disk.watch.start();
  for (const freeMib of [63, 65, 63, 66, 15, 17, 15, 17, 63]) await disk.with(freeMib * MIB);
  expect([disk.watch.shortage, disk.changes]).toEqual(["slowed", 3]);
});

test("the limit is as the key says, and 0 is none", async () => {
  const disk = new Disk({ freeBytes: 10 * GIB, sizeBytes: 100 * GIB });
  disk.freeBytesMin = 20 * GIB;
  await disk.watch.start();
  expect(disk.watch.shortage).toBe("slowed");
  disk.freeBytesMin = 0;
  expect(await disk.with(0)).toBeNull();
});

test("a disk is looked at more often the less space it has", async () => {
  const disk = new Disk({ freeBytes: 100 * GIB, sizeBytes: 1000 * GIB });
  await disk.watch.start();
  await disk.clock.advance(60_000);
  expect(disk.looks).toBe(13);
  await disk.with(70 * MIB);
  disk.looks = 0;
  await disk.clock.advance(1000);
  expect(disk.looks).toBe(10);
});

test("a follower's disk counts as the leader's own, for the partitions that it has", () => {
  const disk = new Disk(null);
  const [one, two, three] = [1, 2, 3] as BrokerId[] as [BrokerId, BrokerId, BrokerId];
  disk.others.set(two, "slowed").set(three, "refused");
  expect(disk.watch.isEnough).toBe(false);
  expect([[one], [one, two], [one, two, three]].map((isr) => disk.watch.shortageOf(isr))).toEqual([
    null,
    { shortage: "slowed", broker: two },
    { shortage: "refused", broker: three },
  ]);
});

test("slowed producers share a rate, and none waits longer than clients do", () => {
  const disk = new Disk(null);
  expect([disk.watch.charge(MIB), disk.watch.charge(2 * MIB), disk.watch.charge(100 * MIB)]).toEqual([0, 2000, 10_000]);
});

const withInodes = (free: number): Space => ({
  freeBytes: 9 * GIB,
  sizeBytes: 10 * GIB,
  inodes: { free, total: 65_536 },
});

test("copies pause and then writes are rejected before the inodes run out, and both resume", async () => {
  const disk = new Disk(withInodes(10_000));
  await disk.watch.start();
  const stateAt = async (free: number): Promise<unknown[]> => {
    disk.space = withInodes(free);
    await disk.clock.advance(300);
    return [disk.watch.shortage, disk.watch.lacksInodes, disk.isShort, disk.copyBytesMax > 0];
  };
  expect(await stateAt(8000)).toEqual([null, false, true, false]);
  expect(await stateAt(4000)).toEqual(["refused", true, true, false]);
  expect(await stateAt(4200)).toEqual(["refused", true, true, false]);
  expect(await stateAt(10_000)).toEqual([null, false, false, true]);
  expect(disk.changes).toBe(2);
});

test("a disk without bytes and inodes counts as full, and a change of the cause is reported", async () => {
  const disk = new Disk({ ...withInodes(0), freeBytes: 0 });
  await disk.watch.start();
  expect([disk.watch.shortage, disk.watch.lacksInodes]).toEqual(["refused", false]);
  disk.space = withInodes(0);
  await disk.clock.advance(100);
  expect([disk.watch.lacksInodes, disk.changes]).toEqual([true, 2]);
});

test("log.min.free.bytes=0 also disables the limit on inodes", async () => {
  const disk = new Disk(withInodes(0));
  disk.freeBytesMin = 0;
  await disk.watch.start();
  expect(disk.watch.shortage).toBeNull();
});
