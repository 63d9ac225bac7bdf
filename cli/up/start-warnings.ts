import { hasFileLocks } from "#adapters/file-lock.ts";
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
    ...passedOver.map((name) => `${name} is passed over: only Kubernetes knows what to do with it`),
    ...withoutEffect.map((field) => `${field} has no effect here: it counts on Kubernetes only`),
  ];
  if (!mustLogIn && cluster?.spec.authorization !== undefined) {
    warnings.push("everybody may do everything: here the first listener is the only one, and nobody logs in there");
  }
  if (!hasFileLocks()) {
    warnings.push(`this platform has no file lock add-on: never use ${folder} from two containers at the same time`);
  }
  const { size } = cluster?.spec.storage ?? {};
  const wanted = size === undefined ? 0 : quantityBytes(size) * brokers;
  const free = freeBytes(folder);
  if (free < wanted) {
    const gibibytes = (bytes: number): string => (bytes / 2 ** 30).toFixed(1);
    const asks = `the Cluster asks for ${brokers} × ${size} (${gibibytes(wanted)} GiB)`;
    warnings.push(`${asks}, but the disk of ${folder} has ${gibibytes(free)} GiB free`);
  }
  return warnings;
}
