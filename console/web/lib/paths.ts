/* The addresses of the console's pages. */
import { decodeSegment, encodeSegment } from "../../api/path-segment.ts";

/** Starts and ends with a slash. */
export const BASE_PATH = document.querySelector<HTMLMetaElement>('meta[name="base-path"]')?.content ?? "/";

const at = (...segments: readonly string[]): string => BASE_PATH + segments.map(encodeSegment).join("/");

export const paths = {
  overview: at(),
  topics: at("topics"),
  createTopic: `${at("topics")}?create=1`,
  topic: (name: string, tab?: "partitions" | "groups" | "settings"): string =>
    tab === undefined ? at("topics", name) : at("topics", name, tab),
  record: (record: { topic: string; partition: number; offset: number | string }): string =>
    `${at("topics", record.topic)}?record=${record.partition}:${record.offset}`,
  schemas: at("schemas"),
  subject: (name: string, version?: number): string =>
    version === undefined ? at("schemas", name) : `${at("schemas", name)}?version=${version}`,
  /** `subject` selects the context of the id. */
  schema: ({ id, subject }: { id: string; subject: string }): string =>
    `${at("schema-ids", id)}?${new URLSearchParams({ subject })}`,
  groups: at("groups"),
  group: (id: string): string => at("groups", id),
  transactions: at("transactions"),
  brokers: at("brokers"),
  broker: (id: number): string => at("brokers", String(id)),
  access: at("access"),
  principal: (user: string): string => `${at("access")}?${new URLSearchParams({ user })}`,
} as const;

/** The decoded segments of a path below the base path; null if one is malformed. */
export function segmentsOf(pathname: string): readonly string[] | null {
  const segments = pathname.slice(BASE_PATH.length).split("/").filter(Boolean).map(decodeSegment);
  return segments.every((segment) => segment !== null) ? segments : null;
}
