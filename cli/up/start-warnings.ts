import { hasFileLocks } from "#adapters/file-lock.ts";
import { ignoredKeysOf } from "#contract/ignored-keys.ts";
import { quantityBytes } from "../../operator/resources/quantity.ts";
import type { Resources } from "../../operator/resources/read.ts";
import { freeBytes } from "../local/files.ts";

/** What of the resources a cluster on this machine does otherwise than they say. */
export function startWarnings(
  resources: Resources | null,
  { folder, brokers, mustLogIn }: { folder: string; brokers: number; mustLogIn: boolean },
): string[] {
  const { cluster, passedOver = [], withoutEffect = [] } = resources ?? {};
  const warnings = [
    ...passedOver.map((name) => `${name} is skipped: it applies only on Kubernetes`),
    ...withoutEffect.map((field) => `${field} has no effect here: it applies only on Kubernetes`),
  ];
  const ignored = ignoredKeysOf(cluster?.spec.config ?? {});
  if (ignored.length > 0) warnings.push(`these keys of spec.config have no effect: ${ignored.join(", ")}`);
  if (!mustLogIn && cluster?.spec.authorization !== undefined) {
    warnings.push("every client has full access: only the first listener runs locally, and it has no authentication");
  }
  if (!hasFileLocks()) {
    warnings.push(`this platform has no file lock add-on: never use ${folder} from two containers at the same time`);
  }
  const { size } = cluster?.spec.storage ?? {};
  const wanted = size === undefined ? 0 : quantityBytes(size) * brokers;
  const free = freeBytes(folder);
  if (free < wanted) {
    const gibibytes = (bytes: number): string => (bytes / 2 ** 30).toFixed(1);
    const asks = `the Cluster requests ${brokers} × ${size} (${gibibytes(wanted)} GiB)`;
    warnings.push(`${asks}, but the disk of ${folder} has ${gibibytes(free)} GiB free`);
  }
  return warnings;
}
