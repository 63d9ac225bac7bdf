import { STORED_FORMAT } from "../../../controller/machine/stored-format.ts";
import type { Index, Mark, ShardData } from "./shard-codec.ts";
import type { ShardLimits } from "./shard-limits.ts";
import { type RowChanges, type Rows, sizeOfRow, storedRowOf } from "./shard-rows.ts";

interface Shard {
  /** Of its last write that counts. */
  mark: Mark;
  readonly rows: Map<string, object>;
  sizeBytes: number;
}

/** Which changes go into which shard, by its number. */
export type Placed = ReadonlyMap<number, RowChanges>;

const emptyShard = (): Shard => ({ mark: [0, 0], rows: new Map(), sizeBytes: 0 });
const sizeOf = (key: string, row: object | null | undefined): number => (row ? sizeOfRow(key, row) : 0);

/** The shards that count, and which of them has which row. */
export class ShardTable {
  readonly #limits: ShardLimits;
  readonly #shards = new Map<number, Shard>();
  readonly #places = new Map<string, number>();
  #sizeBytes = 0;

  constructor(limits: ShardLimits) {
    this.#limits = limits;
  }

  get numbers(): number[] {
    return [...this.#shards.keys()];
  }

  get rows(): Rows[] {
    return [...this.#shards.values()].map(({ rows }) => rows);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  has(key: string): boolean {
    return this.#places.has(key);
  }

  /** A row stays in its shard unless it outgrows it. Others go to the first shard with room, or to a new one. */
  place(changes: RowChanges): Placed {
    const { shardRowsMax, shardBytesMax } = this.#limits;
    const placed = new Map<number, Map<string, object | null>>();
    const loads = new Map([...this.#shards].map(([at, { rows, sizeBytes }]) => [at, { rows: rows.size, sizeBytes }]));
    const put = (number: number, key: string, row: object | null): void => {
      placed.set(number, (placed.get(number) ?? new Map<string, object | null>()).set(key, row));
    };
    const homeless: [string, object][] = [];
    for (const [key, row] of changes) {
      const number = this.#places.get(key);
      if (number !== undefined) {
        const load = loads.get(number)!;
        const [before, after] = [sizeOf(key, this.#shards.get(number)!.rows.get(key)), sizeOf(key, row)];
        const stays = row !== null && (after <= before || load.sizeBytes - before + after <= shardBytesMax);
        load.sizeBytes += (stays ? after : 0) - before;
        put(number, key, stays ? row : null);
        if (stays) continue;
        load.rows--;
      }
      if (row !== null) homeless.push([key, row]);
    }
    let open = 0;
    for (const [key, row] of homeless) {
      for (const sizeBytes = sizeOf(key, row); ; open++) {
        const load = loads.get(open) ?? { rows: 0, sizeBytes: 0 };
        if (load.rows >= shardRowsMax || (load.rows > 0 && load.sizeBytes + sizeBytes > shardBytesMax)) continue;
        loads.set(open, { rows: load.rows + 1, sizeBytes: load.sizeBytes + sizeBytes });
        put(open, key, row);
        break;
      }
    }
    return placed;
  }

  /** What a shard holds after `changes`, with what it takes to go back. */
  dataOf(number: number, changes: RowChanges): ShardData {
    const { mark, rows } = this.#shards.get(number) ?? emptyShard();
    const after = new Map([...rows, ...changes]);
    return {
      format: STORED_FORMAT,
      base: mark,
      undo: [...changes.keys()].map((key) => storedRowOf(key, rows.get(key) ?? null)),
      rows: [...after].filter(([, row]) => row !== null).map(([key, row]) => storedRowOf(key, row)),
    };
  }

  /** The mark of every shard, once those in `placed` are written under `mark`. */
  marks(placed: Placed = new Map(), mark: Mark = [0, 0]): Index["shards"] {
    const numbers = new Set([...this.#shards.keys(), ...placed.keys()]);
    return [...numbers].map((number) => [number, ...(placed.has(number) ? mark : this.#shards.get(number)!.mark)]);
  }

  /** A write of the shard counts from now on. */
  adopt(number: number, changes: RowChanges, mark: Mark): void {
    const shard = this.#shards.get(number) ?? emptyShard();
    this.#shards.set(number, shard);
    shard.mark = mark;
    for (const [key, row] of changes) {
      const grownBytes = sizeOf(key, row) - sizeOf(key, shard.rows.get(key));
      shard.sizeBytes += grownBytes;
      this.#sizeBytes += grownBytes;
      if (row === null) shard.rows.delete(key);
      else shard.rows.set(key, row);
      if (row !== null) this.#places.set(key, number);
      // A row that moves may have been adopted in its new shard already.
      else if (this.#places.get(key) === number) this.#places.delete(key);
    }
  }
}
