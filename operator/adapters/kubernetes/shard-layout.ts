import { assert } from "#base/assert.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf } from "../../../controller/machine/state.ts";
import type { Written } from "../../../controller/store/metadata-store.ts";
import { type Head, type Index, indexOf, markOf, type PageLink } from "./shard-codec.ts";
import { textOf } from "./shard-fencing.ts";
import {
  appended,
  fillOf,
  headOf,
  type Journal,
  type JournalScale,
  type Page,
  pageOf,
  pagesInUse,
  trimmed,
} from "./shard-journal.ts";
import type { ShardLimits } from "./shard-limits.ts";
import { pageName, type ShardSpec, shardName } from "./shard-objects.ts";
import { rowChanges, rowCountOf } from "./shard-rows.ts";
import type { Placed, ShardTable } from "./shard-table.ts";
import type { Parts } from "./shard-writer.ts";

/** About what a broker takes in the index. */
const BROKER_BYTES = 500;
/** Checkpoints have not kept up with a journal that is so much longer than it should be. */
const FILL_MAX = 2;

/** A version of the metadata, and the controller that made it. */
export interface Revision {
  readonly state: State;
  readonly writer: string;
}

/** What a reader finds in the objects. */
export interface Contents {
  readonly newest: Revision;
  readonly table: ShardTable;
  /** What the shards hold. Null: they are what is left of a damaged store. */
  readonly base: State | null;
  readonly journal: Journal | null;
}

/** The writes of one step: first its parts, which count for nothing yet, then the root. */
export interface Plan {
  readonly parts: Parts;
  readonly head: Head;
  /** To be called once the root has the head. */
  adopt(): void;
}

/** Brings the shards up to one version while commits go on. The first commit after its last write makes it count. */
interface Checkpoint extends Plan {
  readonly placed: Placed;
  readonly index: PageLink;
  /** Pages that the journal had at that version. */
  readonly pageCount: number;
}

export const writtenOf = ({ state, writer }: Revision): Written => ({ version: state.version, writer });

export const specOf = (kind: ShardSpec["kind"], { version, writer }: Written, data: string): ShardSpec => ({
  kind,
  controllerEpoch: version.controllerEpoch,
  sequence: version.sequence,
  writer,
  data,
});

/** Knows which object holds what, and plans the writes that lead to the next version. It writes nothing itself. */
export class ShardLayout {
  readonly #cluster: string;
  readonly #limits: ShardLimits;
  readonly #nextAttempt: () => number;
  readonly #table: ShardTable;
  #newest: Revision;
  #base: State | null;
  #journal: Journal | null;
  #checkpoint: Checkpoint | null = null;

  constructor(contents: Contents, options: { cluster: string; limits: ShardLimits; nextAttempt: () => number }) {
    this.#cluster = options.cluster;
    this.#limits = options.limits;
    this.#nextAttempt = options.nextAttempt;
    this.#table = contents.table;
    this.#newest = contents.newest;
    this.#base = contents.base;
    this.#journal = contents.journal;
  }

  get newest(): Revision {
    return this.#newest;
  }

  get hasJournal(): boolean {
    return this.#journal !== null;
  }

  get isSmall(): boolean {
    return this.#table.sizeBytes + this.#newest.state.brokers.size * BROKER_BYTES <= this.#limits.smallBytesMax;
  }

  /** What the root says now. */
  head(): Head {
    return this.#journal === null ? this.#index() : headOf(this.#journal, writtenOf(this.#newest));
  }

  /** Writes the shards that differ from `next`, and leaves no journal. */
  planShards(next: Revision): Plan {
    assert(this.#checkpoint === null, "one plan at a time writes shards");
    const plan = this.#rewrite(next);
    const adopt = (): void => {
      plan.adopt();
      this.#journal = null;
      this.#newest = next;
    };
    return { ...plan, adopt };
  }

  /**
   * Adds a commit to the journal, which it begins if there is none.
   * @returns null when the journal would get too long.
   */
  planEntries(next: Revision, entries: readonly unknown[], hasPart: (name: string) => boolean): Plan | null {
    const parts = this.#spareShards(next, hasPart);
    const addPage = this.#pageAdder(next, parts);
    const checkpoint = this.#checkpoint?.parts.size === 0 ? this.#checkpoint : null;
    const before = this.#journal ?? { index: addPage(this.#index()).link, pages: [], tail: [] };
    const kept = checkpoint === null ? before : trimmed(before, checkpoint);
    const journal = appended(kept, entries, { ...this.#scale(), addPage });
    if (fillOf(journal, this.#scale()) > FILL_MAX) return null;
    const adopt = (): void => {
      checkpoint?.adopt();
      if (checkpoint !== null) this.#checkpoint = null;
      this.#journal = journal;
      this.#newest = next;
    };
    return { parts, head: headOf(journal, writtenOf(next)), adopt };
  }

  /** What a checkpoint has yet to write; it begins when the journal is long enough. Not while a plan is under way. */
  checkpointParts(): Parts | null {
    const journal = this.#journal;
    if (this.#checkpoint === null && journal !== null && fillOf(journal, this.#scale()) >= 1) {
      const plan = this.#rewrite(this.#newest);
      const { link: index } = this.#pageAdder(this.#newest, plan.parts)(plan.head);
      this.#checkpoint = { ...plan, index, pageCount: journal.pages.length };
    }
    return this.#checkpoint?.parts ?? null;
  }

  /** Gives the checkpoint up. Shards that it has written know the way back. */
  dropCheckpoint(): void {
    this.#checkpoint?.parts.clear();
    this.#checkpoint = null;
  }

  #scale(): JournalScale {
    return { limits: this.#limits, shardBytes: this.#table.sizeBytes };
  }

  #index(): Index {
    return indexOf(this.#newest.state, { committer: this.#newest.writer, shards: this.#table.marks() });
  }

  #rewrite(next: Revision): Plan & { readonly placed: Placed } {
    const table = this.#table;
    const placed = this.#placed(next.state);
    const mark = markOf(next.state.version);
    const adopt = (): void => {
      for (const [number, changes] of placed) table.adopt(number, changes, mark);
      this.#base = next.state;
    };
    const head = indexOf(next.state, { committer: next.writer, shards: table.marks(placed, mark) });
    return { placed, parts: this.#partsOf(placed, next), head, adopt };
  }

  #placed(after: State): Placed {
    const table = this.#table;
    if (this.#base !== null) return table.place(rowChanges({ before: this.#base, after }));
    // Any shard of a damaged store may have rows that do not count.
    const gone = table.rows.flatMap((rows) => [...rows.keys()].map((key) => [key, null] as const));
    const all = rowChanges({ before: stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {}), after });
    return new Map([...unchanged(table.numbers), ...table.place(new Map([...gone, ...all]))]);
  }

  #partsOf(placed: Placed, next: Revision): Parts {
    const attempt = this.#nextAttempt();
    const parts: Parts = new Map();
    for (const [number, changes] of placed) {
      const text = (): string => textOf(this.#table.dataOf(number, changes), attempt);
      parts.set(shardName(this.#cluster, number), () => specOf("Rows", writtenOf(next), text()));
    }
    return parts;
  }

  /**
   * Empty shards for the rows that a commit adds. A quota of objects then refuses the new topic. Otherwise it would
   * refuse the checkpoint, and in the end elections.
   */
  #spareShards(next: Revision, hasPart: (name: string) => boolean): Parts {
    const needed = Math.ceil(rowCountOf(next.state) / this.#limits.shardRowsMax);
    const missing = Array.from({ length: needed }, (_, number) => number).filter(
      (number) => !hasPart(shardName(this.#cluster, number)) && this.#checkpoint?.placed.has(number) !== true,
    );
    return this.#partsOf(unchanged(missing), next);
  }

  /** Its pages take the lowest numbers that are free: the operator has no right to delete any. */
  #pageAdder(next: Revision, parts: Parts): (data: object) => Page {
    const attempt = this.#nextAttempt();
    const taken = new Set(this.#journal === null ? [] : pagesInUse(this.#journal));
    if (this.#checkpoint !== null) taken.add(this.#checkpoint.index[0]);
    return (data) => {
      let number = 0;
      while (taken.has(number)) number++;
      taken.add(number);
      const text = textOf(data, attempt);
      parts.set(pageName(this.#cluster, number), () => specOf("Rows", writtenOf(next), text));
      return pageOf(number, text);
    };
  }
}

const unchanged = (numbers: readonly number[]): Placed => new Map(numbers.map((number) => [number, new Map()]));
