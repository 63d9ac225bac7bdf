import { list, object, optional, text, textMap } from "../base/shape.ts";
import type { ConfigMap } from "./config-values.ts";

/** The client that changed a group's settings, as ACLs match it. */
export interface ConfigAuthor {
  readonly principal: string;
  readonly groups?: readonly string[];
  readonly host: string;
}

/** Settings of one group. In a change of metadata a row without any says that the group has none any more. */
export interface GroupConfigRow {
  readonly group: string;
  readonly config: ConfigMap;
  /** Brokers write dead letters with this client's permissions. Absent if no ACLs applied to the client. */
  readonly deadLetterAuthor?: ConfigAuthor;
}

/** By the group's id. Replaced, never changed: the same map has the same content. */
export type GroupConfigs = ReadonlyMap<string, GroupConfigRow>;

export const NO_GROUP_CONFIGS: GroupConfigs = new Map();

/** The settings of all groups after one commit. */
export function withGroupConfigRows(before: GroupConfigs, rows: readonly GroupConfigRow[]): GroupConfigs {
  if (rows.length === 0) return before;
  const after = new Map(before);
  for (const row of rows) {
    if (Object.keys(row.config).length > 0) after.set(row.group, row);
    else after.delete(row.group);
  }
  return after;
}

export const configAuthorShape = object({ principal: text, groups: optional(list(text)), host: text });

export const groupConfigRowShape = object({
  group: text,
  config: textMap,
  deadLetterAuthor: optional(configAuthorShape),
});
