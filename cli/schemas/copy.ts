import { TidemarkError } from "#base/errors.ts";
import { type CopyReport, copySchemas } from "../../client/schemas/registry/copy.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { directAccess } from "../client/registry-endpoints.ts";
import { registrySettingsOf } from "../client/registry-options.ts";
import { exitWith, FAILED, INTERRUPTED, warn } from "../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../terminal/signals.ts";
import { StatusLine } from "../terminal/progress-line.ts";
import { type Output, print } from "../terminal/table.ts";
import { clusterRegistry, withAccess } from "./with-registry.ts";

type Side = "from" | "to";

interface CopyOptions extends ClientOptions, Partial<Record<`${Side}${"" | "AuthFile" | "CaFile"}`, string>> {
  readonly output: Output;
  readonly subject: readonly string[];
  readonly keepImportMode?: boolean;
}

const PROBLEMS_SHOWN_MAX = 20;

function reject(message: string): never {
  throw new TidemarkError("BAD_INPUT", message);
}

const settingsOf = (options: CopyOptions, side: Side): RegistrySettings | null =>
  registrySettingsOf(
    { url: options[side], authFile: options[`${side}AuthFile`], caFile: options[`${side}CaFile`] },
    { url: `--${side}`, authFile: `--${side}-auth-file`, caFile: `--${side}-ca-file` },
  );

/** `tidemark schemas copy`. */
export async function copy(options: CopyOptions): Promise<void> {
  const sides = { from: settingsOf(options, "from"), to: settingsOf(options, "to") };
  const { bootstrap, cluster, commandConfig, kubeconfig, context, isDataNamed } = options;
  if (sides.from === null && sides.to === null) reject("name the other registry with --from or --to");
  if (sides.from && sides.to && (bootstrap ?? cluster ?? commandConfig ?? kubeconfig ?? context ?? isDataNamed)) {
    reject("with both --from and --to, no cluster is used; omit one of them, or the options that select a cluster");
  }
  const withSide = async <T>(side: Side, use: (registry: RegistryApi) => Promise<T>): Promise<T> => {
    const settings = sides[side];
    const access = settings && directAccess({ name: settings.url, endpoints: [settings] });
    return withAccess(
      access ?? (await clusterRegistry(options, `--${side}, instead of the options that select a cluster`)),
      use,
    );
  };
  const report = await withSide("from", (source) => withSide("to", (target) => run({ source, target }, options)));
  show(report, options);
}

async function run(
  { source, target }: { source: RegistryApi; target: RegistryApi },
  { subject: subjects, keepImportMode }: CopyOptions,
): Promise<CopyReport> {
  if (source.name === target.name) reject(`${source.name} is both the source and the target`);
  for (const subject of subjects) {
    const versions = await source.versions(subject, { deleted: true });
    if (versions.length === 0) reject(`--subject ${subject}: ${source.name} has no such subject`);
  }
  const [status, interruption] = [new StatusLine(), new AbortController()];
  const onFirst = (): void => {
    status.say("tidemark: stopping, and restoring the target's mode");
    interruption.abort();
  };
  const removeHandlers = onSignals(STOP_SIGNALS, { onFirst });
  let progress = "";
  try {
    return await copySchemas({
      source,
      target,
      subjects: subjects.length === 0 ? undefined : subjects,
      keepsImportMode: keepImportMode,
      signal: interruption.signal,
      onProgress(count, total) {
        progress = `importing version ${count} of ${total}`;
        status.show(() => progress);
      },
    }).finally(() => progress !== "" && status.close(() => progress));
  } catch (error) {
    if (interruption.signal.aborted) exitWith(INTERRUPTED, error);
    throw error;
  } finally {
    removeHandlers();
  }
}

function show(report: CopyReport, { output, keepImportMode, subject: selected }: CopyOptions): void {
  const { subjects, versionCount, importedCount, deletedCount, verifiedIdCount, problems, warnings } = report;
  const rows = [
    ["subjects", String(subjects.length)],
    ["versions", String(versionCount)],
    ["imported", String(importedCount)],
    ["soft-deleted", String(deletedCount)],
    ["verified ids", String(verifiedIdCount)],
  ];
  print(output, { json: report, rows });
  for (const warning of warnings) warn(`warning: ${warning}`);
  for (const { subject, version, message } of problems.slice(0, PROBLEMS_SHOWN_MAX)) {
    warn(`${subject} version ${version}: ${message}`);
  }
  const isRejected = selected.length === 0 && verifiedIdCount === 0 && problems.some(({ isConflict }) => isConflict);
  if (keepImportMode === true && !isRejected)
    warn("the target stays in IMPORT mode until a copy without --keep-import-mode");
  if (problems.length === 0) return;
  const more = problems.length > PROBLEMS_SHOWN_MAX ? " (--json lists all)" : "";
  const remedy = isRejected ? "; nothing was changed: use an empty target, or select subjects with --subject" : "";
  warn(`${problems.length} of ${versionCount} versions cannot be copied${more}${remedy}`);
  process.exitCode = FAILED;
}
