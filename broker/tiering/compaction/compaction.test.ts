import { describe, expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { decodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { DELETE_DELAY_MS, NO_LOCAL_RETENTION, ROUND_MS } from "../testing/tiered-scene.ts";
import { SCRATCH_DIRECTORY } from "../../remote/scratch-directory.ts";
import { CompactedScene, newProducer, SETTLE_MS, TOMBSTONE_MS } from "./testing/compacted-scene.ts";

const EAGER = { "min.cleanable.dirty.ratio": "0" };
const NEVER = { "min.cleanable.dirty.ratio": "1" };
const NO_SWEEPS = { "remote.log.orphan.check.interval.ms": "1000000000" };

/** One batch for each of `count` keys. */
const distinct = (count: number, value = "1"): string =>
  Array.from({ length: count }, (_, index) => `k${index}=${value}`).join(" ");

describe("compaction in the object store", () => {
  test("keeps the newest record of each key, and every replica serves it instead of its local copy", async () => {
    const scene = await CompactedScene.start({ brokers: [1, 2] });
    await scene.settle("a=1 b=1,c=1 a=2 d=1 b=2 a=3 e=1 a=4");
    for (const id of [1, 2]) {
      expect(await scene.read({ id })).toBe("c=1 d=1 b=2 e=1 a=4");
      expect(scene.replica(id).log).toMatchObject({ logStart: 0, localStart: 9 });
    }
    expect(scene.metric("tidemark_cleaner_runs_total")).toBe(1);
    expect(scene.metric("tidemark_cleaner_removed_bytes_total")).toBeGreaterThan(600);
  });

  test("gives rewritten remote segments new names, and deletes only the replaced ones", async () => {
    const scene = await CompactedScene.start({ topic: NEVER });
    await scene.settle("a=1 a=2 a=3 a=4 b=1 c=1 d=1 e=1");
    const [first, second] = scene.keysOf("segment");
    await scene.setTopic({ config: EAGER });
    await scene.run(SETTLE_MS);
    expect(scene.keysOf("segment")).toContain(first);
    await scene.run(2 * DELETE_DELAY_MS);
    expect(scene.keysOf("segment")).not.toContain(first);
    expect(scene.keysOf("segment")).toContain(second);
    expect(scene.orphans()).toEqual([]);
    expect(await scene.read()).toBe("a=4 b=1 c=1 d=1 e=1");
  });

  test("joins what is left of many remote segments", async () => {
    const scene = await CompactedScene.start({ topic: EAGER });
    for (let round = 0; round < 10; round++) await scene.settle(distinct(2, String(round)));
    expect(scene.manifest().segments.length).toBeLessThanOrEqual(2);
    expect(await scene.read()).toBe("k0=9 k1=9");
  });

  test("keeps a tombstone for delete.retention.ms after it has removed the older values", async () => {
    const scene = await CompactedScene.start({ topic: EAGER });
    await scene.settle("a=1 b=1");
    await scene.run(2 * TOMBSTONE_MS);
    await scene.settle("a=");
    await scene.settle("c=1");
    expect(await scene.read()).toBe("b=1 a= c=1");
    await scene.run(TOMBSTONE_MS);
    await scene.settle("d=1");
    expect(await scene.read()).toBe("b=1 c=1 d=1");
  });

  test("waits for min.cleanable.dirty.ratio", async () => {
    const scene = await CompactedScene.start();
    await scene.settle(distinct(4));
    await scene.settle("k0=2 k1=2 k2=2");
    expect(scene.manifest()).toMatchObject({ cleanedEnd: 4, endOffset: 7 });
    await scene.settle("k3=2 k3=3");
    expect(await scene.read()).toBe("k0=2 k1=2 k2=2 k3=3");
  });

  test("spares records for min.compaction.lag.ms, and then needs no further write", async () => {
    const scene = await CompactedScene.start({ topic: { ...EAGER, "min.compaction.lag.ms": "5000" } });
    await scene.settle("a=1 a=2");
    await scene.run(2000);
    await scene.settle("a=3");
    expect(await scene.read()).toBe("a=1 a=2 a=3");
    await scene.run(2000);
    expect(await scene.read()).toBe("a=2 a=3");
    await scene.run(3000);
    expect(await scene.read()).toBe("a=3");
  });

  test("ignores the dirty ratio once the oldest dirty record has reached max.compaction.lag.ms", async () => {
    const scene = await CompactedScene.start({ topic: { ...NEVER, "max.compaction.lag.ms": "5000" } });
    await scene.settle("a=1");
    await scene.run(2000);
    await scene.settle("a=2");
    expect(await scene.read()).toBe("a=1 a=2");
    await scene.run(1500);
    expect(await scene.read()).toBe("a=2");
  });

  test("meets max.compaction.lag.ms despite remote.copy.lag.ms", async () => {
    const topic = { ...NEVER, "max.compaction.lag.ms": "2000", "remote.copy.lag.ms": "600000" };
    const scene = await CompactedScene.start({ topic });
    await scene.settle("a=1 a=2");
    expect(await scene.read()).toBe("a=1 a=2");
    await scene.run(3000);
    expect(await scene.read()).toBe("a=2");
  });

  test("with max.compaction.lag.ms also removes the replaced records from the disks of a busy topic", async () => {
    const scene = await CompactedScene.start({ topic: { ...NEVER, "max.compaction.lag.ms": "2000" } });
    scene.write("a=1 a=2");
    for (let count = 0; count < 400; count++) {
      scene.write(`b=${count}`);
      await scene.run(20);
    }
    for (const id of scene.disks.keys()) expect(scene.replica(id).log.copyStart).toBeGreaterThan(1);
  });

  test("takes several runs if the keys do not fit in log.cleaner.dedupe.buffer.size", async () => {
    const config = { "log.cleaner.dedupe.buffer.size": "65536", "remote.log.segment.bytes": "200000" };
    const scene = await CompactedScene.start({ topic: EAGER, config });
    const batches = (value: string): string => distinct(3000, value).replaceAll(/(?<!00=\d) /g, ",");
    scene.write(`${batches("1")} ${batches("2")}`);
    await scene.run(3 * SETTLE_MS);
    expect(scene.metric("tidemark_cleaner_runs_total")).toBeGreaterThan(2);
    expect(await scene.read()).toBe(distinct(3000, "2"));
  });

  test("downloads a large remote segment in several ranges", async () => {
    const config = { "remote.log.segment.bytes": "2000000", "remote.log.manager.fetch.max.bytes.per.second": "500000" };
    const scene = await CompactedScene.start({ config });
    const values = ["1", "2", "3", "4", "5"].map((digit) => digit.repeat(300_000));
    scene.write(values.map((value, index) => `k${index % 4}=${value}`).join(" "));
    await scene.run(10 * SETTLE_MS);
    expect(scene.manifest()).toMatchObject({ cleanedEnd: 5, segments: [{ baseOffset: 0 }] });
    expect((await scene.read()).replaceAll(/(\d)\d+/g, "$1")).toBe("k1=2 k2=3 k3=4 k0=5");
  });

  test("needs space for only one group of remote segments, and leaves no scratch files", async () => {
    const scene = await CompactedScene.start({ topic: { ...NEVER, ...NO_LOCAL_RETENTION } });
    await scene.settle(`${distinct(100)} ${distinct(50, "2")}`);
    await scene.run(SETTLE_MS);
    scene.disks.get(1)!.capacityBytes = 10_000;
    await scene.setTopic({ config: EAGER });
    await scene.run(SETTLE_MS);
    expect((await scene.read()).split(" ")).toHaveLength(100);
    expect(await scene.disks.get(1)!.list("")).not.toContain(SCRATCH_DIRECTORY);
  });

  test.each(["log.cleaner.io.max.bytes.per.second", "remote.log.manager.fetch.max.bytes.per.second"])(
    "is limited by %s",
    async (key) => {
      const scene = await CompactedScene.start({ config: { [key]: "1000" } });
      await scene.settle(distinct(12));
      await scene.run(3000);
      expect(scene.manifest().cleanedEnd).toBe(0);
      await scene.run(10_000);
      expect(scene.manifest().cleanedEnd).toBe(12);
    },
  );

  test("sends no request for an idle partition that is not dirty enough", async () => {
    const scene = await CompactedScene.start({ topic: { "max.compaction.lag.ms": "1000000" }, config: NO_SWEEPS });
    await scene.settle(distinct(8));
    await scene.settle("k0=2");
    await scene.restart();
    await scene.run(2 * DELETE_DELAY_MS);
    const requests = scene.store().count();
    await scene.run(20_000);
    expect(scene.store().count()).toBe(requests);
  });

  test("leaves remote segments alone while remote.log.copy.disable is set, and says so", async () => {
    const scene = await CompactedScene.start({ topic: NEVER });
    await scene.settle("a=1 a=2");
    await scene.setTopic({ config: { ...EAGER, "remote.log.copy.disable": "true" } });
    await scene.run(SETTLE_MS);
    expect(await scene.read()).toBe("a=1 a=2");
    expect(scene.lines.filter((line) => line.startsWith("partition is not compacted"))).toHaveLength(1);
  });

  test("reads the remote segments of an earlier generation, and deletes none of them", async () => {
    const scene = await CompactedScene.start({ topic: { ...NEVER, ...NO_LOCAL_RETENTION } });
    await scene.settle("a=1 b=1 a=2 c=1 a=3");
    const inherited = scene.keysOf("segment");
    await scene.setTopic({ config: EAGER, tiering: { generation: "a2", inherits: ["a1"] } });
    await scene.run(SETTLE_MS + 2 * DELETE_DELAY_MS);
    expect(await scene.read()).toBe("b=1 c=1 a=3");
    expect(scene.keysOf("segment", "a1")).toEqual(inherited);
  });

  test("lets a consumer continue in the middle of a remote segment that was replaced and deleted", async () => {
    const scene = await CompactedScene.start({ topic: { ...NEVER, ...NO_LOCAL_RETENTION } });
    await scene.settle("a=1 b=1 b=2 c=1 a=2 d=1");
    await scene.run(SETTLE_MS);
    expect(await scene.read({ maxBytes: 1 })).toBe("a=1 b=1 b=2 c=1 a=2 d=1");
    await scene.setTopic({ config: EAGER });
    await scene.run(SETTLE_MS + 2 * DELETE_DELAY_MS);
    expect(await scene.read({ from: offset(1) })).toBe("b=2 c=1 a=2 d=1");
  });
});

describe("with transactions, compaction in the object store", () => {
  test("removes aborted records, which supersede nothing", async () => {
    const scene = await CompactedScene.start({ topic: EAGER });
    const [one, other] = [newProducer(1), newProducer(2)];
    scene.write("a=1 b=1");
    scene.write("a=x c=x c=y c=z", one);
    scene.write("b=2", other);
    scene.write("a=", one);
    scene.end(one, "abort");
    scene.end(other, "commit");
    await scene.run(SETTLE_MS);
    expect(await scene.read()).toBe("a=1 b=2");
    expect(scene.manifest().cleanedEnd).toBe(10);
  });

  test("does not hide a producer's committed records once an abort marker is removed", async () => {
    const scene = await CompactedScene.start({ topic: EAGER, config: { "remote.log.segment.bytes": "100000" } });
    const producer = newProducer(1);
    scene.write("a=x", producer);
    scene.end(producer, "abort");
    await scene.run(SETTLE_MS + TOMBSTONE_MS);
    scene.write("a=1", producer);
    scene.end(producer, "commit");
    await scene.run(SETTLE_MS);
    expect(scene.markers).toBe(1);
    expect(await scene.read()).toBe("a=1");
  });

  test("removes aborted records whose marker has the offset of one that an election has lost", async () => {
    const topic = { ...EAGER, "min.compaction.lag.ms": "1000000" };
    const scene = await CompactedScene.start({
      brokers: [1, 2],
      topic,
      config: { "remote.log.segment.bytes": "100000" },
    });
    const producer = newProducer(1);
    scene.kill(2);
    await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    scene.write("a=x", producer);
    scene.write("a=y a=z", newProducer(2));
    scene.end(producer, "abort");
    await scene.run(SETTLE_MS);
    expect(scene.ranges()).toEqual(["0-1"]);
    scene.kill(1);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(SETTLE_MS);
    await scene.setRows({ awaitsStore: undefined as never });
    scene.write("b=x", producer);
    scene.end(producer, "abort");
    await scene.run(SETTLE_MS);
    await scene.setTopic({ config: { "min.compaction.lag.ms": "0" } });
    await scene.run(SETTLE_MS);
    expect(scene.manifest().cleanedEnd).toBe(4);
    expect(await scene.read()).toBe("");
  });

  test("keeps a committed record that has replaced a value, although its lost marker becomes an abort", async () => {
    const config = { "remote.log.segment.bytes": "100000" };
    const scene = await CompactedScene.start({ brokers: [1, 2], topic: EAGER, config });
    const [one, other] = [newProducer(1), newProducer(2)];
    scene.write("a=1");
    scene.write("a=2", one);
    scene.write("b=1", other);
    scene.write("c=1", one);
    await scene.run(SETTLE_MS);
    scene.kill(2);
    await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    scene.end(one, "commit");
    await scene.run(SETTLE_MS);
    expect(scene.manifest().cleanedEnd).toBe(2);
    scene.kill(1);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(SETTLE_MS);
    await scene.setRows({ awaitsStore: undefined as never });
    scene.end(other, "commit");
    await scene.run(SETTLE_MS);
    expect(scene.manifest().cleanedEnd).toBe(6);
    expect(await scene.read()).toBe("a=2 b=1");
  });

  test("keeps a marker while an earlier remote segment has a record of its transaction", async () => {
    const scene = await CompactedScene.start({ topic: EAGER });
    const producer = newProducer(1);
    scene.write("a=1", producer);
    scene.write(distinct(8));
    scene.end(producer, "commit");
    for (let round = 0; round < 3; round++) {
      scene.write(`b=${round}`, producer);
      scene.end(producer, "commit");
      await scene.run(SETTLE_MS + TOMBSTONE_MS);
    }
    // Only the marker of `b=0` has been without records for delete.retention.ms.
    expect(scene.markers).toBe(3);
    expect(await scene.read()).toBe(`a=1 ${distinct(8)} b=2`);
  });

  test("keeps the producer state of a footer, also of a transaction that is open there", async () => {
    const scene = await CompactedScene.start({ topic: NEVER });
    const producer = newProducer(1);
    scene.write("a=x a=y b=x b=y c=x", producer);
    scene.end(producer, "abort");
    await scene.run(SETTLE_MS);
    const before = scene.manifest().segments[0]!;
    const { producerSnapshot } = scene.footerOf(before);
    await scene.setTopic({ config: EAGER });
    await scene.run(SETTLE_MS);
    const after = scene.manifest().segments[0]!;
    expect(after.sizeBytes).toBeLessThan(before.sizeBytes);
    expect(decodeSnapshot(producerSnapshot, 0)?.firstOpen).toBe(0);
    expect([...scene.footerOf(after).producerSnapshot]).toEqual([...producerSnapshot]);
  });
});

describe("with cleanup.policy=compact,delete", () => {
  const topic = { ...EAGER, "cleanup.policy": "compact,delete" };

  test("old records expire although compaction keeps joining remote segments", async () => {
    const scene = await CompactedScene.start({ topic: { ...topic, "retention.ms": "8000" } });
    await scene.settle("old=1");
    for (let round = 0; round < 10; round++) await scene.settle(`a=${round}`);
    expect(await scene.read()).toBe("a=9");
  });

  test("a run is committed although some of its sources were deleted meanwhile", async () => {
    const scene = await CompactedScene.start({ topic: { ...topic, ...NEVER } });
    for (const batches of ["a=1 a=2 a=3 a=4", "b=1", "c=1", "c=2"]) await scene.settle(batches);
    const upload = scene.store().hold({ operation: "put", key: "/segments/", times: 1 });
    await scene.setTopic({ config: EAGER });
    await scene.run(SETTLE_MS);
    scene.replica().deleteRecords(offset(5), { timeoutMs: 1000 }, () => undefined);
    await scene.run(5 * ROUND_MS);
    expect(scene.ranges()).toEqual(["5-6", "6-7"]);
    upload.end();
    await scene.run(SETTLE_MS + 2 * DELETE_DELAY_MS);
    expect(await scene.read()).toBe("c=2");
    expect(scene.metric("tidemark_cleaner_runs_total")).toBe(1);
    expect(scene.orphans()).toEqual([]);
  });
});

describe("without compaction", () => {
  test("many small remote segments are merged, with their aborted transactions", async () => {
    const scene = await CompactedScene.start({
      topic: { "cleanup.policy": "delete", ...NO_LOCAL_RETENTION },
      config: { "remote.log.segment.bytes": "100000" },
    });
    const producer = newProducer(1);
    const committed: string[] = [];
    for (let round = 0; round < 66; round++) {
      scene.write(`a=${round}`, producer);
      scene.end(producer, round % 2 === 0 ? "commit" : "abort");
      if (round % 2 === 0) committed.push(`a=${round}`);
      await scene.run(3 * ROUND_MS);
    }
    await scene.run(2 * DELETE_DELAY_MS);
    expect(scene.ranges()).toEqual(["0-128", "128-130", "130-132"]);
    expect(scene.manifest().cleanedEnd).toBe(0);
    expect(await scene.read()).toBe(committed.join(" "));
    expect(scene.orphans()).toEqual([]);
  });
});
