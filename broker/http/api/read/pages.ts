import type { TopicRow } from "#contract/rows.ts";
import { ReadEpochs } from "#protocol/records/read-epochs.ts";
import { EARLIEST, LATEST } from "../../../peers/offset-request.ts";
import type { ApiCall, Reply } from "../api-call.ts";
import type { ApiContext } from "../api-context.ts";
import { epochEndsOf, offsetsAt, positionsAt } from "../offsets-at.ts";
import { badRequest, forbidden, isApiError, type ApiError, serviceUnavailable } from "../api-error.ts";
import { partitionNamed, topicNamed } from "../topics.ts";
import type { Caller } from "../callers.ts";
import { confirmedByEventId, confirmedGroup } from "./confirmed-offsets.ts";
import type { FetchPosition } from "./fetches.ts";
import { GroupOffsets } from "./group-offsets.ts";
import { type CommitMode, commitModeOf, eventQuery, type ReadQuery, type ReadStart, recordQuery } from "./query.ts";
import type { ReaderPlan, Truncation } from "./reader.ts";
import { eventStyle, lineStyle, positionsIn, type ReaderPlace } from "./reader-style.ts";

/** The id of an event holds the offset of every partition, so there must not be too many. */
const PARTITIONS_MAX = 100;

interface Asked {
  readonly topic: TopicRow;
  readonly query: ReadQuery;
  /** Null without a group. */
  readonly commit: CommitMode | null;
  readonly isWhole: boolean;
  readonly partitions: readonly number[];
}

/** Server-sent events. They begin at the end of the topic, unless the client names another place. */
export async function streamEvents(api: ApiContext, call: ApiCall): Promise<Reply> {
  const { query, request } = call;
  // EventSource cannot set a header, and confirms its events whenever it reconnects.
  const asked = askedFor(api, call, { query: eventQuery(query), defaultCommit: "confirmed" });
  if (isApiError(asked)) return asked;
  const header = request.headers["last-event-id"];
  const lastId = (Array.isArray(header) ? header[0] : header) ?? asked.query.lastEventId ?? "";
  const resumed = lastId === "" ? null : positionsIn(lastId, asked);
  if (resumed === null && lastId !== "") return badRequest("Last-Event-ID is not an event id of this stream");
  const begun = await begin(api, asked, { resumed, byDefault: { kind: "end" } });
  if (isApiError(begun)) return begun;
  const plan = { ...begun, style: eventStyle, limit: asked.query.limit, ends: null };
  return open(api, call, { asked, plan });
}

/** Lines of JSON: the records that the topic has, and with `follow` also those that come. */
export async function streamRecords(api: ApiContext, call: ApiCall): Promise<Reply> {
  const asked = askedFor(api, call, { query: recordQuery(call.query), defaultCommit: null });
  if (isApiError(asked)) return asked;
  const begun = await begin(api, asked, { resumed: null, byDefault: { kind: "beginning" } });
  if (isApiError(begun)) return begun;
  const ends = asked.query.follows ? null : await offsetsAt(api, { ...asked, timestamp: LATEST });
  if (isApiError(ends)) return ends;
  const plan = { ...begun, style: lineStyle, limit: asked.query.limit, ends };
  return open(api, call, { asked, plan });
}

function open(
  { readers }: ApiContext,
  { response, caller, meter }: ApiCall,
  { asked: { topic, query }, plan }: { asked: Asked; plan: Omit<ReaderPlan, "mayGoOn" | "meter"> },
): Reply {
  if (readers.isFull) return serviceUnavailable("this broker has reached its limit of readers; try another broker");
  // The client may have gone while the broker looked up offsets.
  if (response.destroyed) return null;
  const mayGoOn = (): boolean => mayRead(caller, topic.name, query);
  readers.open(response, { topic, format: query.format, plan: { ...plan, mayGoOn, meter } });
  return null;
}

const mayRead = ({ sees }: Caller, topic: string, { group }: ReadQuery): boolean =>
  sees("READ", "TOPIC", topic) && (group === null || sees("READ", "GROUP", group));

function askedFor(
  { broker }: ApiContext,
  call: ApiCall,
  { query, defaultCommit }: { query: ReadQuery | ApiError; defaultCommit: CommitMode | null },
): Asked | ApiError {
  const topic = topicNamed(broker, call, "READ");
  if (isApiError(topic) || isApiError(query)) return isApiError(topic) ? topic : (query as ApiError);
  const { group } = query;
  if (group !== null && !call.caller.may("READ", "GROUP", group)) return forbidden("READ", `group ${group}`);
  const header = call.request.headers["tidemark-commit"]?.toString() ?? null;
  const commit = group === null ? null : commitModeOf({ parameter: query.commit, header, byDefault: defaultCommit });
  if (isApiError(commit)) return commit;
  const all = broker.image.partitions(topic.topicId).map(({ partition }) => partition);
  if (query.partition === null) {
    if (all.length > PARTITIONS_MAX) {
      return badRequest(`the topic has more than ${PARTITIONS_MAX} partitions; read them one by one with partition=`);
    }
    return { topic, query, commit, isWhole: true, partitions: all };
  }
  const partition = partitionNamed(broker, topic, query.partition);
  return isApiError(partition) ? partition : { topic, query, commit, isWhole: false, partitions: [partition] };
}

/**
 * Finds the offsets at which reading begins. The place of a client that comes back counts first, then the one that it
 * asks for, then its group's committed offsets, then the page's default.
 */
async function begin(
  api: ApiContext,
  asked: Asked,
  { resumed, byDefault }: { resumed: readonly number[] | null; byDefault: ReadStart },
): Promise<Pick<ReaderPlan, "place" | "epochs" | "truncations" | "group"> | ApiError> {
  const { topic, query, isWhole, partitions } = asked;
  const group = query.group === null ? null : new GroupOffsets(api, { group: query.group, topic, partitions });
  const committed = group === null ? null : await group.read();
  if (isApiError(committed)) return committed;
  // A partition that was added after the group's start has only records that the group has not read.
  const hasStarted = asked.commit === "confirmed" && committed?.some((position) => position !== null) === true;
  const start: ReadStart = query.start ?? (hasStarted ? { kind: "beginning" } : byDefault);
  // An event id has no leader epochs.
  const from = resumed?.map((offset) => ({ offset, leaderEpoch: -1 })) ?? (await positionsFrom(api, asked, start));
  if (isApiError(from)) return from;
  const isAsked = resumed !== null || query.start !== null;
  const starts = from.map((one, index) => (isAsked ? one : (committed?.[index] ?? one)));
  const place: ReaderPlace = { isWhole, partitions, positions: starts.map(({ offset }) => offset) };
  const epochs = starts.map((one) => new ReadEpochs(one));
  if (group === null || committed === null) return { place, epochs, truncations: [], group: null };
  const truncations = isAsked ? [] : await validate(api, { topic, place, epochs });
  if (isApiError(truncations)) return truncations;
  let positions = place.positions.map((offset, at): FetchPosition => ({ offset, leaderEpoch: epochs[at]!.last }));
  if (asked.commit === "confirmed" && isAsked) {
    // `from` confirms no record, so it only sets the start of a new group.
    positions =
      resumed === null
        ? positions.map((one, at) => committed[at] ?? one)
        : await confirmedByEventId(api, { topic, partitions, resumed, committed });
  }
  // A group that has members refuses this commit. The client hears that before the first record.
  const refused = await group.commit(positions);
  return refused ?? { place, epochs, truncations, group: asked.commit === "sent" ? group : confirmedGroup(api, group) };
}

/**
 * Moves positions back to where the leaders' logs diverge from the records that the group has read (KIP-320). A fetch
 * would find that too, but a reader that starts at its end offset sends none.
 */
async function validate(
  api: ApiContext,
  { topic, place, epochs }: Pick<ReaderPlan, "place" | "epochs"> & { topic: TopicRow },
): Promise<Truncation[] | ApiError> {
  const { partitions, positions } = place;
  const known = [...partitions.keys()].filter((index) => epochs[index]!.last >= 0);
  const lastEpochs = new Map(known.map((index) => [partitions[index]!, epochs[index]!.last]));
  const ends = await epochEndsOf(api, { topic, epochs: lastEpochs });
  if (isApiError(ends)) return ends;
  const truncations: Truncation[] = [];
  for (const [at, index] of known.entries()) {
    const { leaderEpoch: epoch, offset: endOffset } = ends[at]!;
    if (endOffset < 0) continue;
    const from = positions[index]!;
    const to = epochs[index]!.reconcile(from, { epoch, endOffset });
    positions[index] = to;
    if (to < from) truncations.push({ partition: partitions[index]!, from, to });
  }
  return truncations;
}

async function positionsFrom(
  api: ApiContext,
  { topic, partitions }: Asked,
  start: ReadStart,
): Promise<readonly FetchPosition[] | ApiError> {
  switch (start.kind) {
    case "offset":
      return inBounds(api, { topic, partitions }, start.offset);
    case "beginning":
      return positionsAt(api, { topic, partitions, timestamp: EARLIEST });
    case "end":
      return positionsAt(api, { topic, partitions, timestamp: LATEST });
    case "time": {
      const found = await positionsAt(api, { topic, partitions, timestamp: start.timestampMs });
      if (isApiError(found)) return found;
      const ends = await positionsAt(api, { topic, partitions, timestamp: LATEST });
      // A partition without so new a record is read from its end.
      return isApiError(ends) ? ends : found.map((one, index) => (one.offset < 0 ? ends[index]! : one));
    }
  }
}

/** Checks that the partition has the offset that the client asks for, or gets it next. */
async function inBounds(
  api: ApiContext,
  at: { topic: TopicRow; partitions: readonly number[] },
  offset: number,
): Promise<readonly FetchPosition[] | ApiError> {
  const [begins, ends] = await Promise.all([
    offsetsAt(api, { ...at, timestamp: EARLIEST }),
    positionsAt(api, { ...at, timestamp: LATEST }),
  ]);
  if (isApiError(begins)) return begins;
  if (isApiError(ends)) return ends;
  const [begin, { offset: end, leaderEpoch }] = [begins[0]!, ends[0]!];
  if (offset >= begin && offset <= end) return [{ offset, leaderEpoch }];
  return badRequest(`from must be an offset in the partition's range, ${begin} to ${end}`);
}
