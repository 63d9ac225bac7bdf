import { instantText } from "#base/instant.ts";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { PointReport } from "#contract/backup-reports.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { type BackupChange, changeBackup } from "../../client/admin/backup-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";
import { type PointOptions, pointTargetOf } from "./options.ts";
import { whenLoaded } from "./topic-load.ts";

/* The commands of `tidemark backup` that require ALTER on the cluster. */

interface ChangeOptions extends ClientOptions, PointOptions {
  readonly output: Output;
}

const describePoint = ({ pointId, timeMs }: PointReport): string => `${instantText(timeMs)} (restore point ${pointId})`;

async function change(client: AdminClient, request: BackupChange): Promise<PointReport> {
  const { point, warnings } = await changeBackup(client, request);
  for (const warning of warnings) warn(`warning: ${warning}`);
  if (point === null) throw new TidemarkError("REFUSED", "the broker has named no restore point");
  return point;
}

export async function pin(name: string, options: ChangeOptions): Promise<void> {
  await withAdmin(options, async (client) => {
    const point = await change(client, { operation: "pin", name, target: pointTargetOf(options) });
    print(options.output, { json: { name, point }, rows: [[`pinned ${describePoint(point)} as ${name}`]] });
  });
}

export async function unpin(name: string, options: ChangeOptions & { force?: boolean }): Promise<void> {
  const request = { operation: "unpin", name, target: pointTargetOf(options), isForced: options.force } as const;
  const point = await withAdmin(options, (client) => change(client, request));
  print(options.output, { json: { name, point }, rows: [[`removed the pin ${name} of ${describePoint(point)}`]] });
}

export async function acceptStore(options: ChangeOptions): Promise<void> {
  await withAdmin(options, (client) => changeBackup(client, { operation: "acceptStore" }));
  print(options.output, { json: { accepted: true }, rows: [["accepted the object store with its current content"]] });
}

export async function restoreTopic(
  topic: string,
  options: ChangeOptions & { as?: string; dryRun?: boolean },
): Promise<void> {
  const { as: name = topic, dryRun: validateOnly = false } = options;
  await withAdmin(options, async (client) => {
    const target = pointTargetOf(options);
    const point = await change(client, { operation: "restoreTopic", topic, name, target, validateOnly });
    if (!validateOnly) await whenLoaded(client, name);
    const did = `${validateOnly ? "would restore" : "restored"} ${topic} as of ${describePoint(point)}`;
    const json = { topic, name, point, restored: !validateOnly };
    print(options.output, { json, rows: [[name === topic ? did : `${did} as ${name}`]] });
    if (validateOnly || options.output === "json") return;
    const command = shellCommand(["backup", "resume-retention"], [name]);
    warn(`retention is paused for ${name}; check the restored data, then run \`${command}\` on this cluster`);
  });
}
