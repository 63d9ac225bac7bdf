import { instantText } from "#base/instant.ts";
import { printable } from "#base/printable.ts";
import type { BackupListing } from "#contract/backup-reports.ts";
import { listingOf } from "../../broker/backup/admin/reports.ts";
import { listBackups, noBackupError } from "../../broker/backup/catalog/backups.ts";
import { listClusterBackups } from "../../client/admin/backup-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { parseStoreOption } from "../local/store-option.ts";
import { warn } from "../terminal/exit.ts";
import { jsonText, type Output, table } from "../terminal/table.ts";
import { clockLine } from "./status-report.ts";
import { withStore } from "./stored-backups.ts";

interface ListOptions extends ClientOptions {
  readonly output: Output;
  readonly store?: string;
}

const listStore = (store: string): Promise<BackupListing[]> =>
  withStore(parseStoreOption(store, process.env), async (opened) => {
    const backups = await listBackups(opened);
    if (backups.length === 0) throw await noBackupError(opened);
    return backups.map(listingOf);
  });

/** `tidemark backup list`. */
export async function list(options: ListOptions): Promise<void> {
  const { store, output } = options;
  const backups = await (store === undefined ? withAdmin(options, listClusterBackups) : listStore(store));
  if (output === "json") process.stdout.write(`${jsonText(backups)}\n`);
  else if (backups.length === 0) warn("the cluster has no restore point yet");
  else process.stdout.write(`${listLines(backups).map(printable).join("\n")}\n`);
}

export function listLines(backups: readonly BackupListing[]): string[] {
  const counts = Map.groupBy(backups, ({ clusterId }) => clusterId);
  // What `--cluster-id` needs to select this backup.
  const idOf = ({ clusterId, generation }: BackupListing): string =>
    counts.get(clusterId)!.length > 1 ? `${clusterId}/${generation}` : clusterId;
  const rows = backups.map((backup) => {
    const { name, namespace, window, ancestors } = backup;
    return [
      idOf(backup),
      name === null ? "(damaged)" : namespace === null ? name : `${namespace}/${name}`,
      ...(window === null ? ["-", "-"] : [instantText(window.fromMs), instantText(window.toMs)]),
      ancestors.map(({ clusterId, timeMs }) => `${clusterId} at ${instantText(timeMs)}`).join(", ") || "-",
    ];
  });
  const pins = backups.flatMap((backup) =>
    backup.pins.map(({ name, timeMs, pointId }) => [name, instantText(timeMs), pointId, idOf(backup)]),
  );
  const partial = backups.filter(({ newest }) => newest.isPartial);
  const gaps = backups.flatMap((backup) =>
    backup.gaps.map(({ fromMs, toMs }) => [instantText(fromMs), instantText(toMs), idOf(backup)]),
  );
  return [
    ...table([["CLUSTER ID", "NAME", "FROM", "TO", "RESTORED FROM"], ...rows]),
    ...backups.flatMap(({ window }) => clockLine(window)),
    ...(gaps.length === 0 ? [] : ["", ...table([["NO RESTORE POINT FROM", "TO", "CLUSTER ID"], ...gaps])]),
    ...(pins.length === 0 ? [] : ["", ...table([["PIN", "TIME", "RESTORE POINT", "CLUSTER ID"], ...pins])]),
    ...(partial.length === 0 ? [] : [""]),
    ...partial.map((one) => `${idOf(one)} has partial restore points up to ${instantText(one.newest.timeMs)}`),
  ];
}
