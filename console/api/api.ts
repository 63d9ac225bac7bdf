/*
 * The requests from the browser to the console's server. Each is a POST of JSON to `api/NAME`. A request with an
 * `output` gets one JSON value; a request with an `event` gets one JSON value per line until either side closes.
 * This API is internal: the server and the browser code always come from the same build.
 */
import type { AccessApi } from "./access.ts";
import type { BackupApi } from "./backup.ts";
import type { BrokersApi } from "./brokers.ts";
import type { ChangesApi } from "./changes.ts";
import type { GroupsApi } from "./groups.ts";
import type { LiveApi } from "./live.ts";
import type { Problem } from "./problem.ts";
import type { RecordsApi } from "./records.ts";
import type { SchemasApi } from "./schemas.ts";
import type { SessionApi } from "./session.ts";
import type { TopicsApi } from "./topics.ts";

type Api = SessionApi &
  LiveApi &
  BrokersApi &
  TopicsApi &
  RecordsApi &
  GroupsApi &
  AccessApi &
  BackupApi &
  SchemasApi &
  ChangesApi;

export type CallName = { [N in keyof Api]: Api[N] extends { output: unknown } ? N : never }[keyof Api];
export type StreamName = { [N in keyof Api]: Api[N] extends { event: unknown } ? N : never }[keyof Api];

export type InputOf<N extends keyof Api> = Api[N] extends { input: infer Input } ? Input : never;
export type OutputOf<N extends CallName> = Api[N] extends { output: infer Output } ? Output : never;
export type EventOf<N extends StreamName> = Api[N] extends { event: infer Event } ? Event : never;

/** One line of a stream. A `problem` or `end` is the last line; `{}` only shows that the server is alive. */
export interface StreamLine<Event> {
  readonly event?: Event;
  readonly problem?: Problem;
  readonly end?: true;
}

/** Carries the session's secret. The cookie alone is not enough: browsers send it to every port of a host. */
export const SESSION_HEADER = "x-tidemark-session";
