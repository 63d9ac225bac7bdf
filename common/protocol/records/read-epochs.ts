/** Where a leader epoch ends in the leader's log. `epoch` is the highest epoch of the log up to the requested one. */
export interface EpochEndOffset {
  readonly epoch: number;
  readonly endOffset: number;
}

const UNKNOWN = -1;
/** A truncation that reaches further back is still found by the end offset that the leader reports. */
const EPOCHS_MAX = 16;

/**
 * The leader epochs of the records that a consumer has read from one partition. The leader compares the last epoch with
 * its log, so the consumer detects a truncation even if new records have taken the lost offsets (KIP-320).
 */
export class ReadEpochs {
  /** Ascending. */
  #starts: { readonly epoch: number; readonly offset: number }[] = [];

  /** `leaderEpoch` is that of a committed offset or of a ListOffsets response; −1 or absent if it is unknown. */
  constructor(start?: { readonly offset: number; readonly leaderEpoch?: number | undefined }) {
    if (start?.leaderEpoch !== undefined) this.onRead({ from: start.offset, leaderEpoch: start.leaderEpoch });
  }

  /** The epoch to send with a fetch and with an offset commit; −1 if it is unknown. */
  get last(): number {
    return this.#starts.at(-1)?.epoch ?? UNKNOWN;
  }

  /** The consumer has advanced from the offset `from` over batches of one leader epoch. */
  onRead({ from, leaderEpoch }: { readonly from: number; readonly leaderEpoch: number }): void {
    if (leaderEpoch === this.last) return;
    this.#starts = this.#starts.filter(({ epoch }) => epoch <= leaderEpoch).slice(-EPOCHS_MAX);
    if (leaderEpoch > this.last) this.#starts.push({ epoch: leaderEpoch, offset: from });
  }

  /** For a position that has moved without reading, and for an epoch that the leader does not know. */
  forget(): void {
    this.#starts = [];
  }

  /**
   * Applies the leader's end of the epoch `last`, and returns the offset at which reading continues. If that offset is
   * below `position`, the log has lost the records in between.
   */
  reconcile(position: number, end: EpochEndOffset): number {
    const lostEpoch = this.#starts.find(({ epoch }) => epoch > end.epoch);
    const offset = Math.min(position, end.endOffset, lostEpoch?.offset ?? position);
    this.#starts = this.#starts.filter((start) => start.offset < offset);
    this.onRead({ from: offset, leaderEpoch: end.epoch });
    return offset;
  }
}
