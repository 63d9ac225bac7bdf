import { TidemarkError } from "#base/errors.ts";
import type { BrokerId } from "#base/ids.ts";
import { type DirectoryState, type Host, newState, type Owner, withProcess } from "../directory-record.ts";
import { MARKS } from "../kafka-checkpoint.ts";
import { META_NAME } from "../meta-properties.ts";
import { CANARY_NAME, type Judgement } from "./judgement.ts";

export const DELETE_SUFFIX = "-delete";
export const FOLDER = /^([a-zA-Z0-9._-]+)-(\d+)$/;

/** The broker that a process was told to be. `clusterId` "" accepts any cluster. */
interface Expected {
  readonly clusterId: string;
  readonly brokerId: BrokerId;
}

/**
 * The owner of the directory from now on; null if it needs a new id. `path` names the directory in messages.
 * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, LOG_CORRUPT
 */
export function ownerAtStart(
  { owner, meta }: Judgement,
  options: Expected & { path?: string | undefined; names: readonly string[] },
): Owner | null {
  const { clusterId, brokerId, names, path = "." } = options;
  if (owner !== null) {
    checkOwner(owner, options);
    return owner.clusterId === "" ? { ...owner, clusterId } : owner;
  }
  if (meta === "damaged" && names.some((name) => FOLDER.test(name))) {
    const file = `'${`${path}/${META_NAME}`.replaceAll("'", "'\\''")}'`;
    throw new TidemarkError(
      "LOG_CORRUPT",
      `meta.properties is damaged, and no other file names the owner of the data directory; ` +
        `if the directory belongs to broker ${brokerId} of this cluster, run: rm ${file}`,
    );
  }
  return null;
}

/** @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER */
export function checkOwner(found: Owner, expected: Expected): void {
  const isOtherCluster = found.clusterId !== "" && expected.clusterId !== "" && found.clusterId !== expected.clusterId;
  if (isOtherCluster) {
    throw new TidemarkError(
      "FOLDER_OF_ANOTHER_CLUSTER",
      `the data directory belongs to cluster ${found.clusterId}, not ${expected.clusterId}; use another directory`,
    );
  }
  if (found.brokerId !== expected.brokerId) {
    throw new TidemarkError(
      "FOLDER_OF_ANOTHER_CLUSTER",
      `the data directory belongs to broker ${found.brokerId}, not ${expected.brokerId}; use another directory`,
    );
  }
}

interface StartPlan {
  readonly state: DirectoryState;
  /** Partition directories whose deletion was interrupted. */
  readonly obsolete: readonly string[];
  /** Partition directories that have a checkpoint but do not exist. */
  readonly missing: readonly string[];
}

/** `names`: the entries of the data directory. `notOpenedText`: the content of `not-opened`. */
export function planDirectoryStart(
  found: Judgement,
  read: { owner: Owner; names: readonly string[]; notOpenedText: string; host: Host | undefined },
): StartPlan {
  const { owner, names, host } = read;
  const listed = read.notOpenedText.split("\n").filter((name) => name !== "");
  const isListDamaged = !listed.every((name) => FOLDER.test(name));
  const left = stateAtStart(found, { owner, notOpened: isListDamaged ? names : listed });
  const present = new Set(names);
  return {
    state: host === undefined ? left : stateOnHost(left, host, { isClean: found.cleanStopOf !== null }),
    obsolete: names.filter((name) => name.endsWith(DELETE_SUFFIX) && name !== CANARY_NAME),
    missing: [...found.checkpoints.keys().filter((folder) => !present.has(folder))],
  };
}

/** The state as the last process left it. An older version leaves `clean-stop` and `not-opened` at most. */
function stateAtStart(found: Judgement, { owner, notOpened }: Pick<DirectoryState, "owner" | "notOpened">) {
  const { state, hasOlderVersionRun, cleanStopOf } = found;
  if (state !== null && !hasOlderVersionRun) return { ...state, owner };
  const fresh = { ...newState(owner), notOpened, unreported: state?.unreported ?? [] };
  if (!hasOlderVersionRun) return fresh;
  // Kafka's files change only under a process that has registered. If the controller knows of none, they are damaged.
  const earlier = state !== null && found.crcs.size === MARKS.length ? state.processes : [];
  const processes = withProcess(earlier, { incarnation: cleanStopOf });
  return { ...fresh, processes, pageCache: state?.pageCache ?? null } satisfies DirectoryState;
}

/** The stored state, as it is true for a process that starts on this host. */
function stateOnHost(state: DirectoryState, { pageCache, directoryId }: Host, { isClean }: { isClean: boolean }) {
  const isCopy = state.directoryId !== null && directoryId !== null && state.directoryId !== directoryId;
  const isSameCache = state.pageCache === pageCache && !isCopy;
  // A copy that was taken while a process ran may lack any of its writes, synced or not.
  const kept = isCopy && !isClean ? [] : state.processes;
  const processes = kept.map((one) =>
    one.hasPageCache === true && !isSameCache ? { ...one, hasPageCache: false } : one,
  );
  return { ...state, processes, pageCache, directoryId } satisfies DirectoryState;
}
