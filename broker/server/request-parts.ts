/*
 * Cuts a request with many entries into parts, and joins the responses to the parts. This works for every API whose
 * entries are independent of each other. Generators are steps for `TimeSlices.run`.
 */

/** A request with more entries is handled in parts of this size. */
export const PART_ENTRIES = 1000;

type Struct = Readonly<Record<string, unknown>>;

/** How the requests of one API are cut. */
export interface Cut {
  /** The arrays from the request down to its independent entries, the leaves. */
  readonly path: readonly string[];
  /** The response's array that corresponds to the first array of `path`. */
  readonly results: string;
  /** Clients match results to entries by position, so repeated entries are all kept. */
  readonly isPositional?: true;
}

const cut = (path: string, results: string): Cut => ({ path: path.split("."), results });
const positional = (path: string, results: string): Cut => ({ ...cut(path, results), isPositional: true });

/** By API name. An API has several cuts where its versions have different arrays. */
export const cuts: Readonly<Record<string, readonly Cut[]>> = {
  ListOffsets: [cut("topics.partitions", "topics")],
  Metadata: [cut("topics", "topics")],
  OffsetFetch: [cut("topics.partitionIndexes", "topics"), cut("groups.topics.partitionIndexes", "groups")],
  FindCoordinator: [positional("coordinatorKeys", "coordinators")],
  LeaveGroup: [positional("members", "members")],
  DescribeGroups: [cut("groups", "groups")],
  CreateTopics: [cut("topics", "topics")],
  DeleteTopics: [cut("topics", "responses"), cut("topicNames", "responses")],
  DeleteRecords: [cut("topics.partitions", "topics")],
  OffsetForLeaderEpoch: [cut("topics.partitions", "topics")],
  AddPartitionsToTxn: [positional("transactions", "resultsByTransaction")],
  WriteTxnMarkers: [cut("markers.topics.partitionIndexes", "markers")],
  CreateAcls: [positional("creations", "results")],
  DeleteAcls: [positional("filters", "filterResults")],
  DescribeConfigs: [cut("resources", "results")],
  AlterConfigs: [cut("resources", "responses")],
  CreatePartitions: [cut("topics", "results")],
  DeleteGroups: [cut("groupsNames", "results")],
  ElectLeaders: [cut("topicPartitions.partitions", "replicaElectionResults")],
  IncrementalAlterConfigs: [cut("resources", "responses")],
  AlterPartitionReassignments: [cut("topics.partitions", "responses")],
  ListPartitionReassignments: [cut("topics.partitionIndexes", "topics")],
  OffsetDelete: [cut("topics.partitions", "topics")],
  DescribeUserScramCredentials: [cut("users", "results")],
  DescribeProducers: [cut("topics.partitionIndexes", "topics")],
  DescribeTransactions: [cut("transactionalIds", "transactionStates")],
  ConsumerGroupDescribe: [cut("groupIds", "groups")],
  ShareGroupDescribe: [cut("groupIds", "groups")],
  InitializeShareGroupState: [cut("topics.partitions", "results")],
  ReadShareGroupState: [cut("topics.partitions", "results")],
  WriteShareGroupState: [cut("topics.partitions", "results")],
  DeleteShareGroupState: [cut("topics.partitions", "results")],
  ReadShareGroupStateSummary: [cut("topics.partitions", "results")],
  DescribeShareGroupOffsets: [cut("groups.topics.partitions", "groups")],
  DeleteShareGroupOffsets: [cut("topics", "responses")],
};

/** The cut that applies to this request; undefined if its API has none. */
export const cutFor = (apiName: string, request: unknown): Cut | undefined =>
  cuts[apiName]?.find(({ path }) => listAt(request, path[0]).length > 0);

const NOTHING: readonly unknown[] = [];

function listAt(struct: unknown, name: string | undefined): readonly unknown[] {
  return name === undefined ? NOTHING : (((struct as Struct)[name] as readonly unknown[] | null) ?? NOTHING);
}

/** The fields by which requests and responses name a topic, partition, group, producer, user or resource. */
const NAME_FIELDS = [
  ...["name", "topic", "topicName", "topicId", "partition", "partitionIndex"],
  ...["groupId", "producerId", "resourceType", "resourceName"],
];

function nameOf(entry: unknown): unknown {
  if (typeof entry !== "object") return entry;
  const names = NAME_FIELDS.filter((field) => field in (entry as Struct)).map((field) => (entry as Struct)[field]);
  return names.length === 1 ? names[0] : JSON.stringify(names);
}

/** Entries above the leaves are the same if all their fields are, apart from the array at `below`. */
function identityOf(entry: Struct, below: string): string {
  return JSON.stringify(Object.entries(entry).map(([name, value]) => (name === below ? value === null : value)));
}

/**
 * Groups the entries that name the same thing, in the order of their first appearance. Handlers reject or ignore
 * repeated entries, and can do so only if these are in one part.
 */
function* grouped(entries: readonly unknown[], keyOf: (entry: unknown) => unknown): Generator<null, unknown[][]> {
  const groups = new Map<unknown, unknown[]>();
  for (let at = 0; at < entries.length; at++) {
    const key = keyOf(entries[at]);
    const same = groups.get(key);
    if (same === undefined) groups.set(key, [entries[at]]);
    else same.push(entries[at]);
    if (at % PART_ENTRIES === PART_ENTRIES - 1) yield null;
  }
  return [...groups.values()];
}

/** Entries that must be in one part, below `parents`. */
interface Unit {
  readonly parents: readonly Struct[];
  readonly entries: readonly unknown[];
}

function* unitsOf(entries: readonly unknown[], parents: readonly Struct[], by: Cut): Generator<Unit | null> {
  const below = by.path[parents.length + 1];
  if (by.isPositional === true) {
    for (const entry of entries) yield { parents, entries: [entry] };
  } else if (below === undefined) {
    // Two are enough for a handler to see that an entry is repeated. More would only multiply the work.
    for (const same of yield* grouped(entries, leafKeyOf)) yield { parents, entries: same.slice(0, 2) };
  } else {
    for (const same of yield* grouped(entries, (entry) => identityOf(entry as Struct, below))) {
      const children = same.length === 1 ? listAt(same[0], below) : same.flatMap((entry) => listAt(entry, below));
      if (children.length === 0) yield { parents, entries: [same[0]] };
      else yield* unitsOf(children, [...parents, same[0] as Struct], by);
    }
  }
}

/** DescribeConfigs may name one resource several times, with different keys. */
function leafKeyOf(entry: unknown): unknown {
  const keys = typeof entry === "object" ? (entry as Struct)["configurationKeys"] : undefined;
  return Array.isArray(keys) ? JSON.stringify([nameOf(entry), keys]) : nameOf(entry);
}

function weightOf(entry: unknown): number {
  if (typeof entry !== "object") return 1;
  let weight = 1;
  for (const value of Object.values(entry as Struct)) if (Array.isArray(value)) weight += value.length;
  return weight;
}

/** Handlers repeat a topic's name for each partition. Under an illegally long name, parts are smaller. */
const NAME_LENGTH_PER_ENTRY = 512;

function textLengthOf(entry: Struct): number {
  let length = 0;
  for (const name in entry) if (typeof entry[name] === "string") length += entry[name].length;
  return length;
}

export interface Part {
  readonly request: Struct;
  /** At how many levels its first entry continues the last entry of the part before. */
  readonly continuedLevels: number;
}

/** The parts of `request`, with null between steps. */
export function* partsOf(request: Struct, by: Cut): Generator<Part | null> {
  const first = by.path[0]!;
  /** The arrays that are being filled, from the request's down; `open` has the entries that own the inner ones. */
  let lists: unknown[][] = [[]];
  let open: readonly Struct[] = [];
  let weight = 0;
  let continuedLevels = 0;
  for (const unit of unitsOf(listAt(request, first), [], by)) {
    if (unit === null) {
      yield null;
      continue;
    }
    let shared = 0;
    while (shared < open.length && open[shared] === unit.parents[shared]) shared++;
    if (weight >= PART_ENTRIES) {
      yield { request: { ...request, [first]: lists[0] }, continuedLevels };
      [lists, weight, continuedLevels, shared] = [[[]], 0, shared, 0];
    }
    for (let depth = shared; depth < unit.parents.length; depth++) {
      lists[depth + 1] = [];
      lists[depth]!.push({ ...unit.parents[depth], [by.path[depth + 1]!]: lists[depth + 1] });
    }
    open = unit.parents;
    const nameWeight = Math.floor(open.reduce((sum, parent) => sum + textLengthOf(parent), 0) / NAME_LENGTH_PER_ENTRY);
    for (const entry of unit.entries) {
      lists[open.length]!.push(entry);
      weight += weightOf(entry) + nameWeight;
    }
  }
  yield { request: { ...request, [first]: lists[0] }, continuedLevels };
}

/** Appends the results of a part to `results`. A topic or group that was cut becomes one result again. */
export function joinResults(results: unknown[], next: readonly unknown[], continuedLevels: number): void {
  const [last, first] = [results.at(-1), next[0]] as (Record<string, unknown> | undefined)[];
  const isCut = continuedLevels > 0 && last !== undefined && first !== undefined && nameOf(last) === nameOf(first);
  // An error of a whole group stands for all its parts: a client must not take some of its results for all.
  if (isCut && hasError(first)) results[results.length - 1] = first;
  else if (isCut && !hasError(last)) {
    const below = Object.keys(last).find((name) => Array.isArray(last[name]));
    if (below !== undefined) joinResults(last[below] as unknown[], listAt(first, below), continuedLevels - 1);
  }
  for (let at = isCut ? 1 : 0; at < next.length; at++) results.push(next[at]);
}

export const hasError = ({ errorCode = 0 }: Struct): boolean => errorCode !== 0;
