/* Durations and sizes in settings and quotas, which Kafka takes only as plain numbers. */
import { bytesText, durationText } from "./format.ts";

const LONG_MAX = "9223372036854775807";
const MS_PER_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};
const BYTES_PER_UNIT: Readonly<Record<string, number>> = {
  b: 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  tb: 1e12,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
  tib: 2 ** 40,
};

export function quantityOf(key: string): "duration" | "size" | null {
  if (key.endsWith(".ms")) return "duration";
  return /(\.bytes|_byte_rate)$/.test(key) ? "size" : null;
}

/** The value for Kafka: "7d" becomes "604800000". Other text is only trimmed, so that brokers judge it. */
export function plainValue(key: string, text: string): string {
  const quantity = quantityOf(key);
  const [, digits, unit] = /^(\d+(?:\.\d+)?) *([a-z]+)$/.exec(text.trim().toLowerCase()) ?? [];
  if (quantity === null || unit === undefined) return text.trim();
  const factor = (quantity === "duration" ? MS_PER_UNIT : BYTES_PER_UNIT)[unit];
  const value = Math.round(Number(digits) * (factor ?? Number.NaN));
  return Number.isSafeInteger(value) ? String(value) : text.trim();
}

const isRetention = (key: string): boolean => /^(log\.)?retention\.(ms|minutes|hours|bytes)$/.test(key);

/** "7 d" or "1.07 GB"; null if the value needs no explanation. */
export function readableValue(key: string, value: string): string | null {
  if (value === LONG_MAX || (value === "-1" && isRetention(key))) return "unlimited";
  const quantity = quantityOf(key);
  if (quantity === null || !/^[1-9]\d{3,}$/.test(value)) return null;
  return quantity === "duration" ? durationText(Number(value)) : bytesText(Number(value));
}

/** Whether the change may delete records that are retained now. A null value is not known. */
export function mayDeleteRecords(key: string, { from, to }: { from: string | null; to: string | null }): boolean {
  if (key.endsWith("cleanup.policy")) {
    const before = (from ?? "").split(",").map((policy) => policy.trim());
    return to === null || to.split(",").some((policy) => policy.trim() !== "" && !before.includes(policy.trim()));
  }
  const limit = (value: string | null): number => (value === null || Number(value) < 0 ? Infinity : Number(value));
  return isRetention(key) && to !== "" && (to === null || limit(to) < limit(from));
}
