import type { TenantLimits } from "#contract/tenancy.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import type { TenantUsage, UsageLimits } from "../ports/tenant-overview.ts";

/*
 * The ConfigMaps with tenants' limits and usage. Each tenant has one in its namespace. A tenant can edit that one, so
 * the operator and the command line read only the list of all tenants, in the Cluster's namespace.
 */

export const REPORT_KEY = "report.json";
export const SUMMARY_KEY = "summary";
export const LIST_KEY = "tenants.json";
/** When the operator last changed the other keys. */
export const UPDATED_KEY = "updatedAt";

/** A namespace can use Clusters of one name in several namespaces. */
export const reportNameOf = ({ namespace, name }: ObjectName): string => `tidemark-usage.${namespace}.${name}`;

/** `High`: most of the budget is used, and writes are not restricted yet. */
export type StorageState = "Normal" | "High" | "Throttled" | "Exceeded";

/** Null stands for an unknown value. Bytes and rates are rounded, so that small changes cause no writes. */
export interface ReportedUsage {
  readonly partitions: number;
  readonly storageBytes: number | null;
  readonly storageState: StorageState;
  readonly bytesInPerSecond: number | null;
  readonly bytesOutPerSecond: number | null;
  readonly throttleMsPerSecond: number | null;
}

export interface TenantReport<Limits extends UsageLimits = TenantLimits> {
  readonly namespace: string;
  readonly limits: Limits;
  readonly usage: ReportedUsage;
}

export interface TenantList {
  readonly tenants: readonly TenantReport<UsageLimits>[];
  /** Tenants that do not fit into the ConfigMap. */
  readonly omittedCount: number;
}

/** An entry has less than 500 bytes, and a ConfigMap at most 1 MiB. */
export const LISTED_TENANTS_MAX = 2000;

/** Null if the text is not a list of tenants. */
export function tenantListIn(text: string | undefined): TenantList | null {
  try {
    const list = JSON.parse(text ?? "") as TenantList;
    const isEntry = ({ namespace, limits, usage }: TenantList["tenants"][number]): boolean =>
      typeof namespace === "string" && limits !== null && typeof limits === "object" && usage.partitions >= 0;
    return list.tenants.every(isEntry) ? list : null;
  } catch {
    return null;
  }
}

const HIGH_SHARE = 0.8;
/** Lower than `HIGH_SHARE`, because retention frees whole segments, and each crossing is an Event. */
const NORMAL_SHARE = 0.75;

interface Judged {
  readonly usage: TenantUsage;
  readonly limits: UsageLimits;
  readonly before: StorageState;
}

function storageStateOf({ usage: { storageBytes, verdict }, limits, before }: Judged): StorageState {
  if (limits.maxStorageBytes === undefined) return "Normal";
  if (verdict !== "ok") return verdict === "exceeded" ? "Exceeded" : "Throttled";
  // A new controller has the stored verdict but no sizes yet, which does not show that usage has fallen.
  if (storageBytes === null) return before === "Normal" ? "Normal" : "High";
  const share = before === "Normal" ? HIGH_SHARE : NORMAL_SHARE;
  return storageBytes > 0 && storageBytes >= share * limits.maxStorageBytes ? "High" : "Normal";
}

const rounded = (value: number | null, digits: number): number | null =>
  value === null ? null : Number(Math.round(value).toPrecision(digits));

export const reportedUsageOf = (judged: Judged): ReportedUsage => ({
  partitions: judged.usage.partitionCount,
  storageBytes: rounded(judged.usage.storageBytes, 3),
  storageState: storageStateOf(judged),
  bytesInPerSecond: rounded(judged.usage.bytesInPerSecond, 2),
  bytesOutPerSecond: rounded(judged.usage.bytesOutPerSecond, 2),
  throttleMsPerSecond: rounded(judged.usage.throttleMsPerSecond, 2),
});

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** Binary units, in which budgets are usually set. */
function sizeText(bytes: number | null): string {
  if (bytes === null) return "unknown";
  const unit = Math.max(
    0,
    UNITS.findLastIndex((_, power) => bytes >= 1024 ** power),
  );
  return `${Number((bytes / 1024 ** unit).toPrecision(3))} ${UNITS[unit]}`;
}

const rateText = (bytesPerSecond: number | null): string =>
  bytesPerSecond === null ? "unknown" : `${sizeText(bytesPerSecond)}/s`;

/** Such as "8.2 GiB of 10 GiB". */
export const storageText = ({ limits: { maxStorageBytes }, usage }: TenantReport): string =>
  sizeText(usage.storageBytes) + (maxStorageBytes === undefined ? "" : ` of ${sizeText(maxStorageBytes)}`);

/** The usage for people. */
export function summaryText(report: TenantReport): string {
  const { limits, usage } = report;
  return [
    `partitions: ${usage.partitions}${limits.maxPartitions === undefined ? "" : ` of ${limits.maxPartitions}`}`,
    `storage: ${storageText(report)}${usage.storageState === "Normal" ? "" : ` (${usage.storageState})`}`,
    `traffic: ${rateText(usage.bytesInPerSecond)} in, ${rateText(usage.bytesOutPerSecond)} out`,
    `throttled by quotas: ${usage.throttleMsPerSecond === null ? "unknown" : `${usage.throttleMsPerSecond} ms/s`}`,
    "",
  ].join("\n");
}
