import { higherOffset, type Offset } from "#base/ids.ts";
import type { Replica } from "../../replication/replica.ts";
import { remoteBytesBetween } from "../../replication/tiered/remote-states.ts";
import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import { BadObjectError } from "../../remote/format/bad-object.ts";
import { abortedBetween, type Footer, type SegmentIndex } from "../../remote/format/footer-codec.ts";
import { bytesOf, type RemoteSegment, segmentsBetween } from "../../remote/format/manifest.ts";
import { blockAt, RANGE_BYTES, readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import type { BackupHost } from "../backup-host.ts";
import type { PartitionCopy } from "../../remote/partition-copy.ts";

/** After this many remote segments, other partitions take their turn. */
const SEGMENTS_IN_ONE_STEP = 8;

/** `history: "disks"`: puts the remote segments in front of one replica's local log, the newest first. */
export class DiskCopy implements PartitionCopy {
  readonly obstacle = null;
  readonly #replica: Replica;
  readonly #host: BackupHost;
  /** Throws TidemarkError DISK_FULL unless the disk has room for all history that this broker still has to copy. */
  readonly #checkSpace: () => Promise<void>;
  /** By the end offset of a remote segment. */
  readonly #abortedAfterEnd = new Map<Offset, readonly AbortedTransaction[]>();
  /** By the manifest: the bytes between the log start and `localStart`. */
  #measured: { readonly localStart: Offset; readonly sizeBytes: number } | null = null;

  constructor(replica: Replica, host: BackupHost, checkSpace: () => Promise<void>) {
    this.#replica = replica;
    this.#host = host;
    this.#checkSpace = checkSpace;
  }

  get isCurrent(): boolean {
    const { isClosed, restore, log } = this.#replica;
    return !isClosed && !log.hasFailed && restore !== null;
  }

  get isDue(): boolean {
    const { log, isRestoring } = this.#replica;
    return this.isCurrent && !isRestoring && log.remote?.isTemporary === true && this.#lacksHistory;
  }

  /** A replica outside the ISR may have yet to learn that there is history. A lost remote state looks like damage. */
  get isDone(): boolean {
    const { log, row, isRestoring } = this.#replica;
    if (isRestoring || !row.isr.includes(this.#host.me) || this.#lacksHistory) return false;
    return log.remote !== null || log.damage.ranges.length === 0;
  }

  get totalBytes(): number {
    return this.#replica.log.remote?.sizeBytes ?? 0;
  }

  get remainingBytes(): number {
    const { remote, logStart, localStart } = this.#replica.log;
    if (remote === null || !this.#lacksHistory) return 0;
    if (this.#measured?.localStart === localStart) return this.#measured.sizeBytes;
    return remoteBytesBetween(remote, logStart, localStart);
  }

  get diskBytes(): number {
    return this.remainingBytes;
  }

  get #lacksHistory(): boolean {
    const { log } = this.#replica;
    return log.localStart > log.logStart;
  }

  async step(): Promise<boolean> {
    const replica = this.#replica;
    const { log } = replica;
    const { manifests, keys } = this.#host.remote;
    const manifest = await manifests.load(replica);
    // Each footer is needed twice: for its own records, and for the producer state before the next ones.
    let known: { readonly segment: RemoteSegment; readonly footer: Footer } | null = null;
    for (let count = 0; count < SEGMENTS_IN_ONE_STEP && manifest !== null && this.isDue; count++) {
      const to = await log.prefix.end();
      const missing = segmentsBetween(manifest.segments, { from: log.logStart, to });
      if (!this.isDue) break;
      const [previous, segment] = [missing.at(-2), missing.at(-1)];
      if (segment === undefined || segment.endOffset < to) {
        throw new BadObjectError(keys.manifest(replica, manifest.id), `lacks offset ${to - 1}`);
      }
      this.#measured = { localStart: to, sizeBytes: bytesOf(missing) };
      await this.#checkSpace();
      const { index }: Footer = known?.segment === segment ? known.footer : await this.#footerOf(segment);
      known = previous === undefined ? null : { segment: previous, footer: await this.#footerOf(previous) };
      const range = { from: higherOffset(segment.baseOffset, log.logStart), to };
      if (range.from >= to) break;
      const mayBeCompacted = manifest.cleanedEnd > 0 || replica.config.isCompacted;
      const earlier = mayBeCompacted ? await this.#abortedAfter(missing.slice(0, -1)) : [];
      const aborted = new Map([...earlier, ...abortedBetween(index, range)].map((one) => [one.lastOffset, one]));
      const isPrepended = await log.prefix.prepend({
        ...range,
        batches: this.#batchesOf({ key: keys.segment(replica, segment), index }, range),
        aborted: [...aborted.values()].filter(({ lastOffset }) => lastOffset >= range.from),
        producerSnapshot: range.from === segment.baseOffset ? (known?.footer.producerSnapshot ?? null) : null,
        supersededEnd: manifest.cleanedEnd,
      });
      if (!isPrepended) return false;
      this.#measured = { localStart: log.localStart, sizeBytes: bytesOf(missing) - segment.sizeBytes };
      // A fetch may wait for a download of these records.
      replica.notify();
    }
    return true;
  }

  /**
   * The aborted transactions that have records in one of the segments, and their marker after it. A local log lists a
   * transaction beside its marker. The footer there lacks it if the source had compacted its records by then.
   */
  async #abortedAfter(segments: readonly RemoteSegment[]): Promise<AbortedTransaction[]> {
    const all: AbortedTransaction[] = [];
    for (const segment of segments) {
      const { endOffset } = segment;
      let aborted = this.#abortedAfterEnd.get(endOffset);
      aborted ??= abortedBetween((await this.#footerOf(segment)).index, { from: endOffset, to: endOffset });
      this.#abortedAfterEnd.set(endOffset, aborted);
      all.push(...aborted);
    }
    return all;
  }

  #footerOf(segment: RemoteSegment): Promise<Footer> {
    const { store, keys } = this.#host.remote;
    return readFooter(store, { key: keys.segment(this.#replica, segment), segment });
  }

  async *#batchesOf(
    object: { readonly key: string; readonly index: SegmentIndex },
    { from, to }: { readonly from: Offset; readonly to: Offset },
  ): AsyncGenerator<Uint8Array> {
    const { remote, config } = this.#host;
    for (let at = from; at < to;) {
      const maxBytes = Math.min(RANGE_BYTES, config().remoteFetchBytesPerSecondMax);
      const span = spanFrom(object.index, { first: blockAt(object.index, at), maxBytes, belowOffset: to });
      await remote.reader.admitDownload(span.sizeBytes);
      const { bytes, endOffset } = await readBlocks(remote.store, object, span);
      yield bytes;
      at = endOffset;
    }
  }
}
