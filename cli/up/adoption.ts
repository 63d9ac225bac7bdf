import path from "node:path";
import { NodeDisk } from "#adapters/node-disk.ts";
import { TidemarkError } from "#base/errors.ts";
import { CLUSTER_FILE, type ClusterFile, type ProcessEntry, readClusterFile } from "../local/cluster-file.ts";
import { incarnationAt } from "../local/controller-client.ts";
import { isDataDirectoryLocked } from "../local/directory-lock.ts";
import { isAlive, runsWith } from "../local/process-table.ts";

/**
 * The ids of the brokers (−1: the controller) that still run as `running` says.
 * @throws TidemarkError FOLDER_IN_USE for a process that runs but does not respond.
 */
export async function adoptableProcesses(
  running: ClusterFile | null,
  optionsFileOf: (id: number) => string,
): Promise<Set<number>> {
  const found = new Set<number>();
  if (running === null) return found;
  const look = async (id: number, entry: ProcessEntry & { url: string }): Promise<void> => {
    if (entry.pid === null || !isAlive(entry.pid)) return;
    if (runsWith(entry.pid, optionsFileOf(id)) === false) return;
    const answer = await incarnationAt(entry.url, 1000);
    if (answer !== null && (entry.incarnation === null || entry.incarnation === answer)) found.add(id);
    else rejectStray(id, entry.pid, "but does not respond");
  };
  await Promise.all([
    look(-1, running.controller),
    ...running.brokers.map((broker) => look(broker.id, { ...broker, url: broker.http })),
  ]);
  return found;
}

/**
 * Reads the controller's files, because the controller itself may be down.
 * @param adoptable  The result of `adoptableProcesses`.
 * @throws TidemarkError FOLDER_IN_USE if the processes are of a release that cannot run beside this one.
 */
export async function rejectOldProcesses(
  folder: string,
  running: ClusterFile,
  adoptable: ReadonlySet<number>,
): Promise<void> {
  const [{ readStoreFiles }, { OLDEST_RELEASE, possiblyOldBrokers }] = await Promise.all([
    import("../../controller/store/store-files.ts"),
    import("../../controller/machine/old-brokers.ts"),
  ]);
  const { state } = await readStoreFiles(new NodeDisk(path.join(folder, "controller")));
  const old = possiblyOldBrokers({ ...state, brokers: state.brokers.values() });
  // A controller stores no release number, but it was started together with its brokers.
  if (!old.some((id) => adoptable.has(id) || adoptable.has(-1))) return;
  const processes = [...running.brokers, { ...running.controller, id: -1 }];
  const pids = processes.filter(({ id }) => adoptable.has(id)).map(({ pid }) => pid);
  throw new TidemarkError(
    "FOLDER_IN_USE",
    `processes older than ${OLDEST_RELEASE} are running on ${folder}, and this version cannot adopt them; ` +
      `stop them with \`kill ${pids.join(" ")}\`, then retry`,
  );
}

/** For a data directory whose lock another supervisor holds. */
export async function rejectLocked(folder: string): Promise<never> {
  const pid = readClusterFile(path.join(folder, CLUSTER_FILE))?.supervisor.pid;
  // A holder in another network namespace is not visible here, and its pid would name an unrelated process.
  const says = (await isDataDirectoryLocked(folder))
    ? `${pid === undefined ? "" : ` (pid ${pid})`}; stop it or use another --data`
    : " in another container or on its host; stop it or use another volume";
  throw new TidemarkError("FOLDER_IN_USE", `${folder} is in use by another \`tidemark up\`${says}`);
}

/** For a running process that cannot be adopted as it is. */
export function rejectStray(id: number, pid: number | null | undefined, why: string): never {
  const name = id < 0 ? "the controller" : `broker ${id}`;
  throw new TidemarkError("FOLDER_IN_USE", `${name} (pid ${pid}) is running ${why}; stop it, then retry`);
}
