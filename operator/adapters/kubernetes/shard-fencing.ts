import { checkedText, isLaterMark, isSameMark, type Mark, type ShardData } from "./shard-codec.ts";
import type { ShardObject, ShardSpec } from "./shard-objects.ts";

/* Writes arrive late, twice, or from a controller that was replaced. These rules keep them from counting. */

/**
 * The text of a shard or page. Each attempt at a commit has a text of its own. The API server keeps the resource
 * version of an object that a write does not change, and then the late write of another attempt could replace it.
 */
export const textOf = (data: object, attempt: number): string => checkedText({ ...data, attempt });

/** Noted on the root when a commit is given up whose write may still arrive. It too differs each time. */
export const abandonedNote = ({ resourceVersion }: ShardObject["metadata"]): string => `at ${resourceVersion}`;

/**
 * Whether a controller may replace a shard or page that it finds changed. It reads the root after that object. A
 * successor writes the root before anything else: while the root is still this controller's, what it found is no
 * successor's.
 */
export const mayOverwrite = ({ own, root }: { own: ShardSpec; root: ShardSpec }): boolean =>
  root.writer === own.writer && root.controllerEpoch === own.controllerEpoch;

/** Whether a takeover writes the root once more, at its beginning: `mayOverwrite` relies on that. */
export const needsFence = (partCount: number): boolean => partCount > 0;

/**
 * The rows that count: the shard's own, or those from before its last write if no index has counted that. Null when
 * neither fits: somebody else than a controller has changed it.
 */
export function countedRows(
  data: ShardData,
  { written, counted }: { written: Mark; counted: Mark },
): ReadonlyMap<string, object> | null {
  const isAhead = isLaterMark(written, counted) && isSameMark(data.base, counted);
  if (!isAhead && !isSameMark(written, counted)) return null;
  const rows = new Map<string, object>();
  for (const [key, value] of isAhead ? [...data.rows, ...data.undo] : data.rows) {
    if (value === undefined) rows.delete(key);
    else rows.set(key, value);
  }
  return rows;
}
