import { instantMs } from "#base/parse-instant.ts";
import type { Format } from "../media-types.ts";
import { formatIn } from "../query.ts";
import { badRequest, isApiError, type ApiError } from "../api-error.ts";

/** Where reading begins. */
export type ReadStart =
  | { readonly kind: "beginning" }
  | { readonly kind: "end" }
  | { readonly kind: "offset"; readonly offset: number }
  /** At the first record that is not older. Milliseconds since 1970. */
  | { readonly kind: "time"; readonly timestampMs: number };

/** What a reader's group commits: the records that the client confirms, or those that the broker has sent. */
export type CommitMode = "confirmed" | "sent";

/** What a client asks for in the query of the URL. */
export interface ReadQuery {
  /** Null: at the group's committed offsets, or else where the page begins by default. */
  readonly start: ReadStart | null;
  /** Null: all partitions. */
  readonly partition: string | null;
  readonly limit: number;
  readonly format: Format;
  readonly group: string | null;
  /** The parameter as it was given; see `commitModeOf`. */
  readonly commit: string | null;
  readonly follows: boolean;
  /** Id of the last event that the client has seen, for clients that cannot set the header. */
  readonly lastEventId: string | null;
}

const COMMON = ["from", "partition", "limit", "format", "group", "commit"];

export const eventQuery = (query: URLSearchParams): ReadQuery | ApiError =>
  read(query, [...COMMON, "last_event_id"], { follows: true });

export function recordQuery(query: URLSearchParams): ReadQuery | ApiError {
  const follow = query.get("follow") ?? "false";
  if (follow !== "true" && follow !== "false") return badRequest("follow must be true or false");
  return read(query, [...COMMON, "follow"], { follows: follow === "true" });
}

function read(
  query: URLSearchParams,
  names: readonly string[],
  { follows }: { follows: boolean },
): ReadQuery | ApiError {
  const format = formatIn(query, names);
  if (isApiError(format)) return format;
  const partition = query.get("partition");
  const limit = limitIn(query.get("limit"));
  if (isApiError(limit)) return limit;
  const start = startIn(query.get("from"));
  if (isApiError(start)) return start;
  if (start?.kind === "offset" && partition === null) return badRequest("partition is required when from is an offset");
  const group = query.get("group");
  if (group === "") return badRequest("group must be a valid group id");
  const commit = query.get("commit");
  if (commit !== null && group === null) return badRequest("commit requires group");
  const lastEventId = query.get("last_event_id");
  return { start, partition, limit, format, group, commit, follows, lastEventId };
}

const COMMIT_CHOICES =
  "commit=confirmed commits only the records that the client confirms; commit=sent commits records once they are " +
  "sent, so a client that fails skips those it has not processed. The header Tidemark-Commit makes the same choice";

/** The choice of a reader with a group, by the parameter `commit` or by the header `Tidemark-Commit`. */
export function commitModeOf(choices: {
  parameter: string | null;
  header: string | null;
  byDefault: CommitMode | null;
}): CommitMode | ApiError {
  const { parameter, header, byDefault } = choices;
  const mode = parameter ?? header ?? byDefault;
  if (mode === null) return badRequest(`group requires commit: ${COMMIT_CHOICES}`);
  if (mode !== "confirmed" && mode !== "sent") return badRequest(`commit must be confirmed or sent: ${COMMIT_CHOICES}`);
  if (header === null || header === mode) return mode;
  return badRequest("commit and the header Tidemark-Commit differ; specify confirmed or sent in only one of them");
}

function limitIn(text: string | null): number | ApiError {
  if (text === null) return Number.POSITIVE_INFINITY;
  return /^[1-9]\d{0,14}$/.test(text) ? Number(text) : badRequest("limit must be a positive integer");
}

function startIn(text: string | null): ReadStart | null | ApiError {
  if (text === null) return null;
  if (text === "beginning" || text === "end") return { kind: text };
  if (/^\d{1,15}$/.test(text)) return { kind: "offset", offset: Number(text) };
  const time = /^time:(.*)$/.exec(text)?.[1];
  const timestampMs = time === undefined ? null : millisecondsOf(time);
  if (timestampMs !== null) return { kind: "time", timestampMs };
  return badRequest(
    "from must be beginning, end, an offset, or time: followed by milliseconds since 1970 or an ISO 8601 date",
  );
}

/**
 * Reads milliseconds since 1970, or a date and time with its zone: 2026-11-28T12:00:00Z. Times before 1970 count as
 * 1970, because ListOffsets gives negative timestamps meanings of their own.
 */
function millisecondsOf(text: string): number | null {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  const found = instantMs(text);
  return found === null ? null : Math.max(0, found);
}
