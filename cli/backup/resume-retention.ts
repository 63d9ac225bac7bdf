import { TidemarkError } from "#base/errors.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { changeBackup } from "../../client/admin/backup-requests.ts";
import {
  previewRetention,
  type RetentionPreview,
  type UnknownRetention,
} from "../../client/admin/retention-preview.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { isConfirmed } from "../client/confirmation.ts";
import { warn } from "../terminal/exit.ts";
import { type Output, print } from "../terminal/table.ts";

interface ResumeOptions extends ClientOptions {
  readonly output: Output;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const INTERNAL_EFFECTS: ReadonlyMap<string, string> = new Map([
  [OFFSETS_TOPIC, "resuming deletes the offsets of groups that are inactive for offsets.retention.minutes"],
  [TRANSACTIONS_TOPIC, "resuming deletes transactional ids that are unused for transactional.id.expiration.ms"],
]);

/** Null if nothing is deleted now. */
function effectOf(preview: RetentionPreview | UnknownRetention): string | null {
  if ("error" in preview) return `cannot tell what resuming deletes: ${preview.error}`;
  const { records, expiredRecords, retentionMs, retentionBytes } = preview;
  const byTime = `up to ${expiredRecords} of ${records} records, which are older than retention.ms=${retentionMs}`;
  const bySize = `the oldest records of any partition that exceeds retention.bytes=${retentionBytes}`;
  const parts = [...(expiredRecords > 0 ? [byTime] : []), ...(retentionBytes >= 0 && records > 0 ? [bySize] : [])];
  return parts.length === 0 ? null : `resuming deletes ${parts.join(", and ")}`;
}

/** `tidemark backup resume-retention`: says what retention will delete, and then resumes it. */
export const resumeRetention = (topic: string | undefined, options: ResumeOptions): Promise<void> =>
  withAdmin(options, (client) => resume(client, topic, options));

async function resume(client: AdminClient, topic: string | undefined, options: ResumeOptions): Promise<void> {
  const request = { operation: "resumeRetention", topic } as const;
  const { topics: paused } = await changeBackup(client, { ...request, validateOnly: true });
  const retention = await previewRetention(client, { topics: paused, nowMs: Date.now() });
  const effects = new Map(retention.map((preview) => [preview.topic, effectOf(preview)]));
  const show = (topics: readonly string[], says: (name: string) => string): void => {
    const none = `retention is not paused for ${topic ?? "any topic"}`;
    const rows = topics.length === 0 ? [[none]] : topics.map((name) => [`${name}: ${says(name)}`]);
    print(options.output, { json: { topics, retention, resumed: options.dryRun !== true }, rows });
  };
  if (options.dryRun === true) {
    return show(paused, (name) => effects.get(name) ?? INTERNAL_EFFECTS.get(name) ?? "no record has expired");
  }
  const losses = [...effects].filter(([, effect]) => effect !== null);
  for (const [name, effect] of losses) warn(`warning: ${name}: ${effect}`);
  for (const [name, effect] of INTERNAL_EFFECTS) if (paused.some((one) => one === name)) warn(`${name}: ${effect}`);
  const asks = losses.length > 0 || options.isProtected === true;
  if (asks && !(await isConfirmed("Resume retention?", options, client))) {
    throw new TidemarkError(
      "REFUSED",
      "retention stays paused; to keep the records, raise the topics' retention first",
    );
  }
  const { topics } = await changeBackup(client, request);
  show(topics, () => "resumed retention");
}
