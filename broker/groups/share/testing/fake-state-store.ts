import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { ShareKey, ShareStateStore, StateBatch, StoredShare } from "../delivery/share-state-store.ts";

type Written = Parameters<ShareStateStore["write"]>[1];

const nameOf = ({ group, topicId, partition }: ShareKey): string => `${group} ${topicId} ${partition}`;
const NOTHING: StoredShare = { stateEpoch: 0, startOffset: -1 as Offset, batches: [] };

/** Keeps states in memory, or refuses to: the test decides, and when answers come. */
export class FakeStateStore implements ShareStateStore {
  /** The error of every answer. */
  errorCode = 0;
  /** Every write, as "from 0 0-9:2". */
  readonly writes: string[] = [];
  /** Number of reads. */
  reads = 0;
  readonly #states = new Map<string, StoredShare>();
  #held: (() => void)[] | null = null;

  hold(): void {
    this.#held = [];
  }

  goOn(): void {
    const held = this.#held ?? [];
    this.#held = null;
    for (const answer of held) answer();
  }

  put(
    key: ShareKey,
    state: { startOffset: number; batches?: readonly StateBatch[]; stateEpoch?: number; writerEpoch?: LeaderEpoch },
  ): void {
    const startOffset = state.startOffset as Offset;
    this.#states.set(nameOf(key), { stateEpoch: 1, batches: [], ...state, startOffset });
  }

  async read(key: ShareKey, _leaderEpoch: LeaderEpoch): Promise<{ errorCode: number; state: StoredShare | null }> {
    this.reads++;
    // A leader that asks without a pause would keep the test from going on.
    if (this.reads > 100_000) throw new Error("the state is read for ever");
    await this.#turn();
    if (this.errorCode !== 0) return { errorCode: this.errorCode, state: null };
    return { errorCode: 0, state: this.#states.get(nameOf(key)) ?? NOTHING };
  }

  async write(key: ShareKey, change: Written): Promise<number> {
    const { stateEpoch, startOffset, batches } = change;
    const told = batches.map((one) => `${one.firstOffset}-${one.lastOffset}:${one.deliveryState}`);
    this.writes.push([`from ${startOffset}`, ...told].join(" "));
    await this.#turn();
    if (this.errorCode !== 0) return this.errorCode;
    const kept = (this.#states.get(nameOf(key)) ?? NOTHING).batches.filter(
      (old) => !batches.some((fresh) => fresh.firstOffset <= old.firstOffset && fresh.lastOffset >= old.lastOffset),
    );
    const all = [...kept, ...batches].sort((one, other) => one.firstOffset - other.firstOffset);
    this.#states.set(nameOf(key), { stateEpoch, startOffset, batches: all });
    return 0;
  }

  async #turn(): Promise<void> {
    if (this.#held === null) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#held.push(resolve);
    await promise;
  }
}
