import { isObject, parseJson } from "#base/shape.ts";
import type { TopicRow } from "#contract/rows.ts";
import { LATEST } from "../../../peers/offset-request.ts";
import { type ApiCall, ok, type Reply } from "../api-call.ts";
import type { ApiContext } from "../api-context.ts";
import { type ApiError, badRequest, forbidden, isApiError, partitionNotFound, unprocessable } from "../api-error.ts";
import { jsonProblem } from "../media-types.ts";
import { positionsAt } from "../offsets-at.ts";
import { readBody } from "../produce/request-body.ts";
import { topicNamed } from "../topics.ts";
import { GroupOffsets } from "./group-offsets.ts";
import { positionsIn } from "./reader-style.ts";

/** Room for the offsets of several thousand partitions. The body is parsed in one step. */
export const COMMIT_BYTES_MAX = 256 * 1024;
const BODY_FORMS = 'the body must be {"offsets":[{"partition":…,"next_offset":…}]} or {"last_event_id":"…"}';
const OFFSET_FORM = "must have only the integers partition and next_offset, the last processed offset plus 1";

/** The next offset to read, by partition. */
type NextOffsets = ReadonlyMap<number, number>;

/** Commits the offsets up to which a client has processed a topic's records. */
export async function commitOffsets(api: ApiContext, call: ApiCall): Promise<Reply> {
  const topic = topicNamed(api.broker, call, "READ");
  if (isApiError(topic)) return topic;
  const group = call.params["group"]!;
  if (!call.caller.may("READ", "GROUP", group)) return forbidden("READ", `group ${group}`);
  const { headers } = call.request;
  const problem = jsonProblem({ contentType: headers["content-type"], contentEncoding: headers["content-encoding"] });
  if (problem !== null) return problem;
  const body = await readBody(call.request, api, COMMIT_BYTES_MAX);
  if (body === null || isApiError(body)) return body;
  try {
    const offsets = offsetsIn(parseJson(body.text), api.broker.image.partitions(topic.topicId).length);
    return isApiError(offsets) ? offsets : await commit(api, { topic, group, offsets });
  } finally {
    body.release();
  }
}

async function commit(
  api: ApiContext,
  { topic, group, offsets }: { topic: TopicRow; group: string; offsets: NextOffsets },
): Promise<Reply> {
  const partitions = [...offsets.keys()];
  const ends = await positionsAt(api, { topic, partitions, timestamp: LATEST });
  if (isApiError(ends)) return ends;
  // With the current leader epoch, the group's next reader detects a later truncation.
  const positions = [...offsets.values()].map((offset, at) => ({ offset, leaderEpoch: ends[at]!.leaderEpoch }));
  const beyond = positions.findIndex(({ offset }, at) => offset > ends[at]!.offset);
  if (beyond >= 0) {
    const end = `partition ${partitions[beyond]} ends at offset ${ends[beyond]!.offset}`;
    return unprocessable(`${end}; committing ${positions[beyond]!.offset} would skip future records`);
  }
  const refused = await new GroupOffsets(api, { group, topic, partitions }).commit(positions);
  return refused ?? ok({ offsets: Array.from(offsets, ([partition, offset]) => ({ partition, next_offset: offset })) });
}

function offsetsIn(body: unknown, partitionCount: number): NextOffsets | ApiError {
  if (body === undefined) return badRequest("the body is not valid JSON");
  if (!isObject(body) || Object.keys(body).length !== 1) return unprocessable(BODY_FORMS);
  const { offsets: list, last_event_id: id } = body;
  if (typeof id === "string") return offsetsOfEventId(id, partitionCount);
  if (!Array.isArray(list) || list.length === 0) return unprocessable(BODY_FORMS);
  const offsets = new Map<number, number>();
  for (const [index, entry] of (list as unknown[]).entries()) {
    const { partition, next_offset: offset, ...others } = isObject(entry) ? entry : {};
    if (!isIndex(partition) || !isIndex(offset) || Object.keys(others).length > 0) {
      return unprocessable(`offsets[${index}] ${OFFSET_FORM}`);
    }
    if (partition >= partitionCount) return partitionNotFound();
    if (offsets.has(partition)) return unprocessable(`offsets[${index}] repeats partition ${partition}`);
    offsets.set(partition, offset);
  }
  return offsets;
}

const isIndex = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** Only the partitions that the id names: the topic may have more by now. */
function offsetsOfEventId(id: string, partitionCount: number): NextOffsets | ApiError {
  const isWhole = !id.includes(":");
  const partitions = isWhole ? [...id.split(".").keys()] : [Number.parseInt(id, 10)];
  const positions = positionsIn(id, { isWhole, partitions });
  if (positions === null || partitions.at(-1)! >= partitionCount) {
    return unprocessable("last_event_id is not an event id of this topic");
  }
  return new Map(partitions.map((partition, at) => [partition, positions[at]!]));
}
