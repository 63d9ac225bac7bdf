import { TidemarkError } from "#base/errors.ts";
import type { ResetTarget } from "../../client/admin/offset-reset.ts";
import { momentOf } from "../terminal/times.ts";

/**
 * Reads `--to`: beginning (earliest), end (latest), an offset, +N or -N from what is committed, a time (ISO 8601;
 * without a zone it is UTC), or how long ago.
 * @throws TidemarkError BAD_INPUT
 */
export function resetTarget(text: string, nowMs: number): ResetTarget {
  if (text === "beginning" || text === "earliest") return { kind: "earliest" };
  if (text === "end" || text === "latest") return { kind: "latest" };
  if (/^[0-9]{1,18}$/.test(text)) return { kind: "offset", offset: BigInt(text), label: "--to" };
  if (/^[+-][0-9]{1,18}$/.test(text)) return { kind: "shift", by: BigInt(text) };
  const timestampMs = momentOf(text, nowMs);
  if (timestampMs !== null) return { kind: "time", timestampMs: BigInt(Math.max(0, timestampMs)) };
  const forms = "beginning, end, an offset, +N or -N, or a time such as 2026-11-28T12:00:00Z or -1h";
  throw new TidemarkError("BAD_INPUT", `--to ${text}: must be ${forms}`);
}
