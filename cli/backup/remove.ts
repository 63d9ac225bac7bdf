import { TidemarkError } from "#base/errors.ts";
import { instantText } from "#base/instant.ts";
import type { RemovalReport, RemovalRequest } from "#contract/backup-reports.ts";
import { outcomeOf } from "../../broker/backup/admin/rejection.ts";
import { removeFromBackup } from "../../broker/backup/erasure/removal.ts";
import { changeBackup } from "../../client/admin/backup-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { parseStoreOption } from "../local/store-option.ts";
import { type Output, print } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";
import { withStore } from "./stored-backups.ts";

interface RemoveOptions extends ClientOptions {
  readonly output: Output;
  readonly pin?: readonly string[];
  readonly generation?: readonly string[];
  readonly store?: string;
  readonly clusterId?: string;
  readonly clusterDeleted?: boolean;
  readonly force?: boolean;
  readonly dryRun?: boolean;
}

const badInput = (message: string): TidemarkError => new TidemarkError("BAD_INPUT", message);

async function inCluster(options: RemoveOptions, request: RemovalRequest): Promise<RemovalReport> {
  if (options.clusterId !== undefined || options.clusterDeleted === true)
    throw badInput("--cluster-id and --cluster-deleted need --store; a cluster removes only its own objects");
  const { removal } = await withAdmin(options, (client) => changeBackup(client, { operation: "remove", ...request }));
  return removal;
}

function inStore(location: string, options: RemoveOptions, request: RemovalRequest): Promise<RemovalReport> {
  const { clusterId = "", clusterDeleted = false } = options;
  if (!/^[\w-]+$/.test(clusterId))
    throw badInput("--store needs --cluster-id ID, without a generation; see `tidemark backup list`");
  if (request.generations.length > 0 && !clusterDeleted) {
    const remedy = "run the command against it, or add --cluster-deleted if neither it nor a copy exists";
    throw badInput(`only the cluster knows which generations it needs; ${remedy}`);
  }
  return withStore(parseStoreOption(location, process.env), (store) =>
    removeFromBackup({ store, clusterId, cluster: null, nowMs: Date.now() }, request).catch((error: unknown) => {
      throw new TidemarkError("REFUSED", outcomeOf(error).errorMessage!, { cause: error });
    }),
  );
}

function removalLines({ pins, generations, otherGenerations }: RemovalReport, verb: string): string[] {
  const lines = [
    ...pins.map(({ name, timeMs }) => `${verb} the pin ${name} of ${instantText(timeMs)}`),
    ...generations.map(({ generation, objectCount, sizeBytes, keptCount }) => {
      const kept = keptCount === 0 ? "" : `; tiered topics or other restore points still need ${keptCount}`;
      return `${verb} ${objectCount} of the objects of generation ${generation} (${bytesText(sizeBytes)})${kept}`;
    }),
  ];
  if (lines.length === 0) return [`generations: ${otherGenerations.join(", ") || "none"}`];
  return otherGenerations.length === 0 ? lines : [...lines, `other generations: ${otherGenerations.join(", ")}`];
}

/** `tidemark backup remove`. */
export async function remove(options: RemoveOptions): Promise<void> {
  const { pin: pins = [], generation: generations = [], force: isForced = false, dryRun = false, store } = options;
  if (pins.length + generations.length === 0 && !dryRun)
    throw badInput("name what to remove with --pin or --generation; --dry-run alone lists the generations");
  const request = { pins, generations, isForced, validateOnly: dryRun };
  const report = await (store === undefined ? inCluster(options, request) : inStore(store, options, request));
  const rows = removalLines(report, dryRun ? "would remove" : "removed").map((line) => [line]);
  print(options.output, { json: { ...report, removed: !dryRun }, rows });
}
