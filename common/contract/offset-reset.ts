/** Where a share group begins to read a partition that it has not read before. */
export type OffsetReset = "latest" | "earliest" | { readonly byDurationMs: number };

const BY_DURATION = "by_duration:";
const MS = { day: 86_400_000, hour: 3_600_000, minute: 60_000, second: 1000 };

/** Reads Kafka's form: `latest`, `earliest`, `by_duration:PnDTnHnMn.nS`; null for any other text. */
export function offsetResetOf(text: string): OffsetReset | null {
  const value = text.trim();
  if (value === "latest" || value === "earliest") return value;
  if (!value.startsWith(BY_DURATION)) return null;
  const byDurationMs = durationMs(value.slice(BY_DURATION.length));
  return byDurationMs === null ? null : { byDurationMs };
}

/** A duration of ISO 8601 with days, hours, minutes and seconds; null for a negative one and for any other text. */
function durationMs(text: string): number | null {
  const parts = /^P(?:(\d{1,15})D)?(?:T(?:(\d{1,15})H)?(?:(\d{1,15})M)?(?:(\d{1,15}(?:[.,]\d{0,9})?)S)?)?$/i.exec(text);
  if (parts === null || /[PT]$/i.test(text)) return null;
  const [days, hours, minutes, seconds] = parts.slice(1).map((part) => Number((part ?? "0").replace(",", ".")));
  const total = days! * MS.day + hours! * MS.hour + minutes! * MS.minute + Math.floor(seconds! * MS.second);
  return total <= Number.MAX_SAFE_INTEGER ? total : null;
}
