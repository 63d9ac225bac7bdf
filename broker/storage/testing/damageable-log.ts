import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf } from "#protocol/records/record-batch.ts";
import type { LogConfig } from "../log-config.ts";
import type { PartitionLog } from "../partition-log.ts";
import { FOLDER, LogFixture } from "./log-fixture.ts";

const PAGE_BYTES = 4096;

/** A log of several segments and leader epochs, with committed and aborted transactions, whose files tests damage. */
export class DamageableLog extends LogFixture {
  /** Reads of the page with this position fail, by default with EIO. */
  unreadable: { readonly path: string; readonly position: number; readonly code?: string } | null = null;
  /** So many of these reads fail before the page is readable again. */
  readErrorsLeft = Number.POSITIVE_INFINITY;

  constructor(config: Partial<LogConfig> = {}) {
    super({ segmentBytes: 1500, indexIntervalBytes: 150, ...config });
    const open = this.disk.open.bind(this.disk);
    this.disk.open = async (path, options) => {
      const file = await open(path, options);
      if (file === null) return null;
      const read = file.read.bind(file);
      file.read = async (target, position) => {
        const bad = this.unreadable;
        const page = Math.floor((bad?.position ?? 0) / PAGE_BYTES) * PAGE_BYTES;
        const isHit = bad?.path === path && position < page + PAGE_BYTES && page < position + target.length;
        if (isHit && this.readErrorsLeft-- > 0)
          throw new TidemarkError("DISK_FAILED", "the read failed", { cause: { code: bad.code ?? "EIO" } });
        return await read(target, position);
      };
      return file;
    };
  }

  /** One record per offset, with the offset as its value and 1000 + offset as its timestamp. */
  async fill(count: number): Promise<PartitionLog> {
    await this.open();
    for (let at = 0; at < count; at++) this.append([String(at)], { timestamp: 1000 + at, epoch: Math.floor(at / 25) });
    return await this.settle();
  }

  /** Ends with no transaction open. */
  async fillRandomly(random: Random, steps: number): Promise<PartitionLog> {
    await this.open();
    const open = new Set<number>();
    const sequences = new Map<number, number>();
    const pick = (count: number): number => Math.floor(random.next() * count);
    for (let step = 0; step < steps; step++) {
      const id = pick(4);
      const values = Array.from({ length: 1 + pick(3) }, (_, index) => `${step}.${index}`);
      const options = { epoch: Math.floor(step / 25), timestamp: 1000 + step * 10 + pick(30) };
      const baseSequence = sequences.get(id) ?? 0;
      if (id === 0) this.append(values, options);
      else if (open.has(id) && pick(2) === 0 && open.delete(id)) this.end({ producerId: id, isCommit: pick(2) === 0 });
      else {
        this.append(values, { ...options, producer: { id, epoch: 0, baseSequence }, isTransactional: true });
        sequences.set(id, baseSequence + values.length);
        open.add(id);
      }
    }
    for (const producerId of open) this.end({ producerId, isCommit: false });
    return await this.settle();
  }

  /** Flushes, and makes reads go to the disk. */
  async settle(): Promise<PartitionLog> {
    await this.log.flush();
    this.log.setTailBytesMax(0);
    return this.log;
  }

  /** Stops the log, calls `meanwhile`, and opens the log again. */
  async restart(how: "clean" | "summary" | "crash", meanwhile: () => unknown = () => undefined): Promise<PartitionLog> {
    if (how !== "crash") await this.log.close();
    const summary = (how === "summary" ? await this.log.summary() : null) ?? undefined;
    const checkpoint = { ...this.checkpoint, isVerified: true };
    this.disk.crash({ losesPageCache: false });
    await meanwhile();
    return await this.open({ checkpoint, isCleanStart: how !== "crash", summary });
  }

  /** Closes the files, as the broker does when they are not used. */
  async closeFiles(): Promise<void> {
    await this.shared.files.closeAll();
    for (const file of this.log.segments.flatMap(({ indexFiles }) => indexFiles)) this.shared.indexes.forget(file);
  }

  /** The path of a file of the segment that holds `at`. */
  pathOf(at: number, suffix = ".log"): string {
    const { baseOffset } = this.log.segments.findLast((segment) => segment.baseOffset <= at)!;
    return `${FOLDER}/${String(baseOffset).padStart(20, "0")}${suffix}`;
  }

  /** The position of the batch that holds `at`. */
  positionOf(at: number): number {
    const content = this.disk.contentOf(this.pathOf(at))!;
    const holds = (position: number) => baseOffsetOf(content, position) <= at && at <= lastOffsetOf(content, position);
    return [...batchPositions(content)].find(holds)!;
  }

  /** Flips a bit of the batch that holds `at`; by default one of its records. */
  corruptBatch(at: number, byte = 66): void {
    this.disk.corrupt(this.pathOf(at), this.positionOf(at) + byte);
  }

  async shorten(path: string, sizeBytes: number): Promise<void> {
    const file = (await this.disk.open(path))!;
    await file.truncate(sizeBytes);
    await file.close();
  }

  read(from: number, { verify = true } = {}): Promise<Uint8Array[]> {
    return this.log.read(offset(from), { endOffset: this.log.logEnd, maxBytes: 100_000, verify });
  }
}
