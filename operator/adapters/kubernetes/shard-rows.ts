import type { AclRow } from "#contract/acls.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import type { PromotionRow } from "#contract/mirror.ts";
import { compactRow, NO_BROKERS } from "#contract/packed-partitions.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import type { DeletionRow, PartitionRow, RequiredRowField, TopicRow } from "#contract/rows.ts";
import type { UserRow } from "#contract/users.ts";
import type { State, StoredState } from "../../../controller/machine/state.ts";

/** Rows by a key that is unique in the store. They are the controller's own objects, not copies. */
export type Rows = ReadonlyMap<string, object>;
/** Null: the row is gone. */
export type RowChanges = ReadonlyMap<string, object | null>;
/** A row as a shard has it. Without a value: there is no such row. */
export type StoredRow = readonly [key: string, value?: object];

const TOPIC = "t/";
const PARTITION = "p/";
const DELETION = "d/";
const USER = "u/";
const ACL = "a/";
const QUOTA = "q/";
const GROUP = "g/";
const PROMOTION = "m/";

/** Fields of a partition's row under one letter. Others, such as those of later versions, keep their names. */
const LETTERS: Readonly<Record<string, string>> = {
  replicas: "r",
  adding: "a",
  removing: "x",
  leader: "l",
  leaderEpoch: "e",
  partitionEpoch: "v",
  isr: "i",
  elr: "k",
  lost: "o",
  minIsr: "m",
  synced: "s",
};
const NAMES = new Map(Object.entries(LETTERS).map(([name, letter]) => [letter, name]));
/** These are not written while they are empty or false. */
const OPTIONAL: ReadonlySet<string> = new Set(["adding", "removing", "removed", "elr", "lost", "synced"]);

export function storedRowOf(key: string, row: object | null): StoredRow {
  if (row === null) return [key];
  if (!key.startsWith(PARTITION)) return [key, row];
  const short: Record<string, unknown> = {};
  for (const name in row) {
    const value = (row as Record<string, unknown>)[name];
    const isUsual = OPTIONAL.has(name) && (Array.isArray(value) ? value.length === 0 : value === false);
    if (!isUsual && name !== "topicId" && name !== "partition") short[LETTERS[name] ?? name] = value;
  }
  return [key, short];
}

export function rowsIn(stored: Iterable<readonly [key: string, value: object]>): Rows {
  const rows = new Map<string, object>();
  let topicId = "";
  for (const [key, value] of stored) {
    if (!key.startsWith(PARTITION)) {
      rows.set(key, value);
      continue;
    }
    const slash = key.lastIndexOf("/");
    // Rows of one topic follow each other, and share the string.
    const named = key.slice(PARTITION.length, slash);
    if (named !== topicId) topicId = named;
    rows.set(key, partitionIn(value, topicId, Number(key.slice(slash + 1))));
  }
  return rows;
}

function partitionIn(short: object, topicId: string, partition: number): PartitionRow {
  // Every field, in the order in which the controller makes them: then V8 gives all rows one shape.
  const row: Record<string, unknown> = {
    topicId,
    partition,
    replicas: NO_BROKERS,
    adding: NO_BROKERS,
    removing: NO_BROKERS,
    removed: NO_BROKERS,
    leader: -1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    isr: NO_BROKERS,
    elr: NO_BROKERS,
    lost: NO_BROKERS,
    minIsr: 1,
    synced: false,
  } satisfies Record<RequiredRowField, unknown>;
  for (const name in short) row[NAMES.get(name) ?? name] = (short as Record<string, unknown>)[name];
  return compactRow(row as unknown as PartitionRow);
}

/** About what a row takes in etcd, where a shard's text is a string within JSON. No election changes it. */
export function sizeOfRow(key: string, row: object): number {
  if (!key.startsWith(PARTITION)) return storedBytes([key, row]);
  const { replicas, damaged } = row as PartitionRow;
  return 100 + 8 * replicas.length + (damaged === undefined ? 0 : storedBytes({ damaged }));
}

const storedBytes = (value: object): number => Buffer.byteLength(JSON.stringify(JSON.stringify(value)));

const mapsOf = (state: State): Readonly<Record<string, Rows>> => ({
  [TOPIC]: state.topics,
  [DELETION]: state.deletions,
  [USER]: state.security.users,
  [ACL]: state.security.acls,
  [QUOTA]: state.quotas,
  [GROUP]: state.groupConfigs,
  [PROMOTION]: state.promotions,
});

export const rowCountOf = (state: State): number =>
  Object.values(mapsOf(state)).reduce((sum, { size }) => sum + size, state.holdings.partitionCount);

/** Which rows differ. Rows are replaced, never changed: the same object is the same row. */
export function rowChanges({ before, after }: { before: State; after: State }): RowChanges {
  const changes = new Map<string, object | null>();
  const earlierMaps = mapsOf(before);
  for (const [prefix, later] of Object.entries(mapsOf(after))) {
    const earlier = earlierMaps[prefix]!;
    if (earlier === later) continue;
    for (const [key, row] of later) if (earlier.get(key) !== row) changes.set(prefix + key, row);
    for (const key of earlier.keys()) if (!later.has(key)) changes.set(prefix + key, null);
  }
  for (const topicId of new Set([...before.partitions.keys(), ...after.partitions.keys()])) {
    const earlier = before.partitions.get(topicId) ?? [];
    const later = after.partitions.get(topicId) ?? [];
    if (earlier === later) continue;
    for (let partition = 0; partition < Math.max(earlier.length, later.length); partition++) {
      const row = later[partition];
      if (row !== earlier[partition]) changes.set(`${PARTITION}${topicId}/${partition}`, row ?? null);
    }
  }
  return changes;
}

export type RowState = Pick<
  StoredState,
  "topics" | "partitions" | "deletions" | "security" | "quotas" | "groupConfigs" | "promotions"
>;

/** What the rows of all shards say. @param decoyKey  undefined: there has been no user and no rule. */
export function rowStateOf(shards: readonly Rows[], decoyKey: string | undefined): RowState {
  const byPrefix = new Map<string, object[]>();
  for (const rows of shards) {
    for (const [key, row] of rows) {
      const prefix = key.slice(0, 2);
      if (byPrefix.get(prefix)?.push(row) === undefined) byPrefix.set(prefix, [row]);
    }
  }
  const all = <Row>(prefix: string): Row[] => (byPrefix.get(prefix) ?? []) as Row[];
  return {
    topics: all<TopicRow>(TOPIC),
    partitions: all<PartitionRow>(PARTITION),
    deletions: all<DeletionRow>(DELETION),
    security: { decoyKey: decoyKey ?? "", users: all<UserRow>(USER), acls: all<AclRow>(ACL) },
    quotas: all<QuotaRow>(QUOTA),
    groupConfigs: all<GroupConfigRow>(GROUP),
    ...(byPrefix.has(PROMOTION) && { promotions: all<PromotionRow>(PROMOTION) }),
  };
}
