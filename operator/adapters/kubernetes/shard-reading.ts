import { type Clock, nextTurn } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { isNewer, isSameVersion } from "#contract/rows.ts";
import { apply } from "../../../controller/machine/apply.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf, storedOf } from "../../../controller/machine/state.ts";
import type { Commit } from "../../../controller/store/metadata-store.ts";
import {
  decodeIndex,
  decodePage,
  decodeRoot,
  decodeShard,
  type Index,
  type JournalHead,
  type Mark,
  type PageLink,
  unreadable,
  versionOf,
} from "./shard-codec.ts";
import { countedRows } from "./shard-fencing.ts";
import { commitsIn, type Journal, type Page, pageOf } from "./shard-journal.ts";
import type { Contents } from "./shard-layout.ts";
import type { ShardLimits } from "./shard-limits.ts";
import { lost, pageName, rootName, type ShardObject, type ShardObjects, shardName, valueOf } from "./shard-objects.ts";
import { rowStateOf, rowsIn } from "./shard-rows.ts";
import { ShardTable } from "./shard-table.ts";
import type { Found } from "./shard-writer.ts";

const READS_MAX = 20;

interface ReadOptions {
  readonly cluster: string;
  readonly limits: ShardLimits;
  readonly isRecovering?: boolean;
  readonly mustExist?: boolean;
}

interface Listed {
  readonly root: ShardObject | null;
  readonly listed: readonly ShardObject[];
}

interface Read extends Contents {
  /** See `Loaded.recent`. */
  readonly recent: readonly Commit[];
}

/**
 * Reads a consistent snapshot of one cluster's metadata.
 * @throws TidemarkError STORE_FAILED, STORE_LOST, STORE_CORRUPT
 */
export async function readShards(
  { objects, clock }: { objects: ShardObjects; clock: Clock },
  options: ReadOptions,
): Promise<Read & Found> {
  const name = rootName(options.cluster);
  // A recovery bypasses the cache: an administrator may have restored a shard just before requesting it.
  const cached = options.isRecovering === true ? null : await listFromCache(objects, name);
  const { root, listed } = cached ?? (await listWithRoot(objects, name));
  const parts = listed.filter((object) => object !== root);
  const reader = new Reader(clock, parts, options);
  const read = await reader.counted(root).catch((error: unknown) => {
    if (options.isRecovering !== true || !isTidemarkError(error)) throw error;
    return reader.salvaged(root);
  });
  if (root === null && options.mustExist === true && options.isRecovering !== true) throw lost(name);
  return { ...read, root, parts: parts.map(({ metadata }) => metadata) };
}

/**
 * Lists from the API server's cache; null unless the cache has the newest root. It may lack later writes of shards
 * and pages. Those writes are not committed yet, and the store treats them like late writes of a deposed controller.
 */
async function listFromCache(objects: ShardObjects, name: string): Promise<Listed | null> {
  const newest = valueOf(await objects.get(name))?.metadata.resourceVersion;
  if (newest === undefined) return null;
  const reply = await objects.list(newest);
  if (reply.kind === "conflict") return null;
  const listed = valueOf(reply) ?? [];
  const root = listed.find(({ metadata }) => metadata.name === name && metadata.resourceVersion === newest);
  return root === undefined ? null : { root, listed };
}

/**
 * The list omits a root shard that has lost its label. Such a root is read separately, and is used only if it is the
 * same before and after the list.
 */
async function listWithRoot(objects: ShardObjects, name: string): Promise<Listed> {
  let before: string | undefined;
  for (let attempt = 0; attempt < READS_MAX; attempt++) {
    const listed = valueOf(await objects.list()) ?? [];
    const among = listed.find(({ metadata }) => metadata.name === name);
    const root = among ?? valueOf(await objects.get(name));
    if (root === among || root?.metadata.resourceVersion === before) return { root, listed };
    before = root?.metadata.resourceVersion;
  }
  throw new TidemarkError("STORE_FAILED", `MetadataShard ${name} changes faster than it can be read`);
}

/** Decodes one object in each turn of the event loop. */
class Reader {
  readonly #clock: Clock;
  readonly #parts: ReadonlyMap<string, ShardObject>;
  readonly #cluster: string;
  readonly #limits: ShardLimits;

  constructor(clock: Clock, parts: readonly ShardObject[], { cluster, limits }: ReadOptions) {
    this.#clock = clock;
    this.#parts = new Map(parts.map((object) => [object.metadata.name, object]));
    this.#cluster = cluster;
    this.#limits = limits;
  }

  async counted(root: ShardObject | null): Promise<Read> {
    const table = new ShardTable(this.#limits);
    if (root === null) {
      const [left] = this.#shardNumbers();
      if (left !== undefined)
        throw lost(rootName(this.#cluster), `, although ${shardName(this.#cluster, left)} exists`);
      const base = stateIn(null, table);
      return { newest: { state: base, writer: "" }, table, base, journal: null, recent: [] };
    }
    const head = decodeRoot(root);
    const index = "journal" in head ? decodeIndex(this.#page(head.journal.index)) : head;
    for (const [number, ...counted] of index.shards) {
      table.adopt(number, rowsIn(this.#storedRows(number, counted)), counted);
      await nextTurn(this.#clock);
    }
    const base = stateIn(index, table);
    const { journal, commits } = "journal" in head ? await this.#journal(head) : { journal: null, commits: [] };
    const state = replayed(base, commits);
    if (!isSameVersion(state.version, versionOf(head.version))) throw unreadable(root.metadata.name);
    const later = commits.filter(({ version }) => isNewer(version, base.version));
    const recent = [{ version: base.version, writer: index.committer, changes: [] }, ...later];
    return { newest: { state, writer: head.committer }, table, base, journal, recent };
  }

  /**
   * The readable remainder of a damaged store, with a separate version and no history, so that the brokers' copies of
   * the metadata take precedence over it.
   */
  async salvaged(root: ShardObject | null): Promise<Read> {
    const table = new ShardTable(this.#limits);
    for (const number of this.#shardNumbers()) {
      const mark = markIn(this.#part(shardName(this.#cluster, number)));
      const rows = await ifReadable(() => rowsIn(this.#storedRows(number, mark)));
      if (rows !== null) table.adopt(number, new Map([...rows].filter(([key]) => !table.has(key))), mark);
      await nextTurn(this.#clock);
    }
    const head = root === null ? null : await ifReadable(() => decodeRoot(root));
    const hasJournal = head !== null && "journal" in head;
    const index = hasJournal ? await ifReadable(() => decodeIndex(this.#page(head.journal.index))) : head;
    const commits = hasJournal ? (await ifReadable(() => this.#journal(head)))?.commits : null;
    const left = storedOf(withoutGaps(replayed(withoutGaps(stateIn(index, table)), commits ?? [])));
    const epochs = [root, ...this.#parts.values()].map((object) => object?.spec.controllerEpoch ?? 0);
    const version = versionOf([Math.max(...epochs) + 1, 0]);
    const state = stateOf({ ...left, history: EMPTY_STORED_STATE.history }, version, {});
    return { newest: { state, writer: head?.committer ?? "" }, table, base: null, journal: null, recent: [] };
  }

  #shardNumbers(): number[] {
    const names = [...this.#parts.keys()].filter((name) => name.startsWith(`${this.#cluster}-`));
    return names.flatMap((name) => /^\d+$/.exec(name.slice(this.#cluster.length + 1)) ?? []).map(Number);
  }

  #part(name: string): ShardObject {
    const object = this.#parts.get(name);
    if (object === undefined) throw lost(name, ", although the root shard lists it");
    return object;
  }

  #storedRows(number: number, counted: Mark): ReadonlyMap<string, object> {
    const object = this.#part(shardName(this.#cluster, number));
    const written = markIn(object);
    const rows = countedRows(decodeShard(object), { written, counted });
    if (rows === null)
      throw rolledBack(object, `is at ${written.join(".")}, but the root shard expects ${counted.join(".")}`);
    return rows;
  }

  #page([number, checksum]: PageLink): ShardObject {
    const object = this.#part(pageName(this.#cluster, number));
    if (pageOf(number, object.spec.data).link[1] !== checksum)
      throw rolledBack(object, "does not match the checksum in the root shard");
    return object;
  }

  async #journal({ journal: head }: JournalHead): Promise<{ journal: Journal; commits: readonly Commit[] }> {
    const { index, last, pageCount, tail } = head;
    const pages: Page[] = [];
    const entries = [tail];
    for (let link = last; pages.length < pageCount; await nextTurn(this.#clock)) {
      if (link === null) throw unreadable(rootName(this.#cluster));
      const object = this.#page(link);
      const page = decodePage(object);
      pages.unshift({ link, sizeBytes: object.spec.data.length });
      entries.unshift(page.entries);
      link = page.previous;
    }
    try {
      return { journal: { index, pages, tail }, commits: [...commitsIn(entries.flat())] };
    } catch {
      // Journal pages have checksums, so the corrupt entry must be in the journal's tail, which the root shard holds.
      throw unreadable(rootName(this.#cluster));
    }
  }
}

const markIn = ({ spec }: ShardObject): Mark => [spec.controllerEpoch, spec.sequence];

function stateIn(index: Index | null, table: ShardTable): State {
  const stored = { ...(index ?? EMPTY_STORED_STATE), ...rowStateOf(table.rows, index?.decoyKey) };
  return stateOf(stored, index === null ? FIRST_VERSION : versionOf(index.version), {});
}

/** Applies the journal's commits to `base`, except for the oldest ones, which the shards may already contain. */
function replayed(base: State, commits: readonly Commit[]): State {
  const later = commits.filter(({ version }) => isNewer(version, base.version));
  const changes = later.flatMap((commit) => commit.changes);
  return apply(base, changes, later.at(-1)?.version ?? base.version);
}

/** Each topic's partitions up to the first one that is missing. */
function withoutGaps(state: State): State {
  const partitions = new Map(state.partitions);
  for (const [topicId, rows] of partitions) {
    const gap = rows.findIndex((row, at) => row?.partition !== at);
    if (gap >= 0) partitions.set(topicId, rows.slice(0, gap));
  }
  return { ...state, partitions };
}

async function ifReadable<T>(read: () => T | Promise<T>): Promise<T | null> {
  try {
    return await read();
  } catch {
    return null;
  }
}

const rolledBack = ({ metadata }: ShardObject, how: string): TidemarkError =>
  new TidemarkError(
    "STORE_CORRUPT",
    `MetadataShard ${metadata.name} ${how}: was an older copy restored? Recover the metadata from the brokers`,
  );
