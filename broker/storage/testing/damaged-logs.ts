import { type Offset, offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import type { LogConfig } from "../log-config.ts";
import type { RepairOutcome } from "../repair/log-repair.ts";
import type { BatchKeeper } from "../repair/repair-attempt.ts";
import type { Source } from "../repair/supply.ts";
import { shownOf } from "./committed-reader.ts";
import { endOf, FOLDER, LogFixture } from "./log-fixture.ts";

export interface StoredBatch {
  readonly path: string;
  readonly position: number;
  readonly sizeBytes: number;
  readonly from: Offset;
  readonly to: Offset;
}

/** One replica's log, which can be damaged and repaired from others without a network. */
export class DamagedLog extends LogFixture {
  isDown = false;
  keeper: BatchKeeper | undefined;
  mayLackRecords = false;

  static async replicas(count: number, config: Partial<LogConfig>): Promise<DamagedLog[]> {
    const logs = Array.from({ length: count }, () => new DamagedLog(config));
    for (const one of logs) await one.reopen();
    return logs;
  }

  /** Every read goes to the disk. */
  async reopen(options: Parameters<LogFixture["open"]>[0] = {}): Promise<void> {
    await this.during(this.open(options));
    this.log.setTailBytesMax(0);
  }

  /** Lets time pass until `work` is done. */
  async during<T>(work: Promise<T>): Promise<T> {
    const state = { isDone: false };
    const done = work.finally(() => (state.isDone = true));
    done.catch(() => undefined); // the caller gets the error
    while (!state.isDone) await this.clock.advance(0);
    return await done;
  }

  get source(): Source {
    return async (request) => (this.isDown ? null : await this.log.repair.supply(request, this.log.logEnd));
  }

  /** The contents of the segment files, by path. */
  async files(): Promise<Map<string, Uint8Array>> {
    const names = (await this.disk.list(FOLDER)).filter((name) => name.endsWith(".log"));
    return new Map(names.map((name) => [`${FOLDER}/${name}`, this.disk.contentOf(`${FOLDER}/${name}`)!.slice()]));
  }

  async batches(): Promise<StoredBatch[]> {
    return [...(await this.files())].flatMap(([path, bytes]) =>
      Array.from(batchPositions(bytes), (position) => ({
        path,
        position,
        sizeBytes: sizeBytesOf(bytes, position),
        from: baseOffsetOf(bytes, position),
        to: offset(lastOffsetOf(bytes, position) + 1),
      })),
    );
  }

  /** Flips a bit in each batch that contains one of the offsets, and lets the log find the damage. */
  async damage(...offsets: number[]): Promise<void> {
    await this.during(this.log.flush());
    for (const { path, position, sizeBytes, from, to } of await this.batches()) {
      if (offsets.some((at) => at >= from && at < to)) this.disk.corrupt(path, position + sizeBytes - 1);
    }
    await this.scrub();
  }

  async scrub(): Promise<void> {
    for (const segment of [...this.log.segments]) await this.during(this.log.verifySegment(segment, {}));
  }

  repairFrom(others: readonly DamagedLog[], skip: OffsetRanges = []): Promise<RepairOutcome> {
    const sources = others.filter((other) => other !== this).map(({ source }) => source);
    const { logEnd: highWatermark, logStart: deletedEnd } = this.log;
    const { keeper, mayLackRecords } = this;
    return this.during(this.log.repair.attempt({ sources, highWatermark, deletedEnd, skip, keeper, mayLackRecords }));
  }

  /** What a `read_committed` consumer sees, as "offset:value". */
  async committed(): Promise<string[]> {
    const { log } = this;
    const endOffset = log.lastStableOffset(log.logEnd);
    const views: Uint8Array[] = [];
    for (let at = log.logStart; at < endOffset; at = endOf(views.at(-1)!)) {
      views.push(...(await log.read(at, { endOffset, maxBytes: 1 << 20 })));
    }
    return shownOf(views, await log.abortedBetween(log.logStart, endOffset));
  }
}
