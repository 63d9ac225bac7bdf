import { TidemarkError } from "#base/errors.ts";
import type { BrokerId, StorageId } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import type { Judgement } from "../directory-files.ts";
import { type DirectoryState, newState, type Owner, withProcess } from "../directory-record.ts";
import { MARKS } from "../kafka-checkpoint.ts";
import { META_NAME } from "../meta-properties.ts";

/** The broker that a process was told to be. `clusterId` "" accepts any cluster. */
interface Expected {
  readonly clusterId: string;
  readonly brokerId: BrokerId;
}

/**
 * The owner of the directory from now on. `path` names the directory in messages.
 * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, LOG_CORRUPT
 */
export function ownerAtStart(
  { owner, meta }: Judgement,
  options: Expected & { random: Random; path?: string | undefined; hasPartitions: boolean },
): Owner {
  const { clusterId, brokerId, random, path = "." } = options;
  if (owner !== null) {
    checkOwner(owner, options);
    return owner.clusterId === "" ? { ...owner, clusterId } : owner;
  }
  if (meta === "damaged" && options.hasPartitions) {
    const file = `'${`${path}/${META_NAME}`.replaceAll("'", "'\\''")}'`;
    throw new TidemarkError(
      "LOG_CORRUPT",
      `meta.properties is damaged, and no other file names the owner of the data directory; ` +
        `if the directory belongs to broker ${brokerId} of this cluster, run: rm ${file}`,
    );
  }
  return { clusterId, brokerId, storageId: random.id() as StorageId };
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

/** The state as the last process left it. An older version leaves `clean-stop` and `not-opened` at most. */
export function stateAtStart(found: Judgement, { owner, notOpened }: Pick<DirectoryState, "owner" | "notOpened">) {
  const { state, hasOlderVersionRun, cleanStopOf } = found;
  if (state !== null && !hasOlderVersionRun) return { ...state, owner };
  const fresh = { ...newState(owner), notOpened, unreported: state?.unreported ?? [] };
  if (!hasOlderVersionRun) return fresh;
  // Kafka's files change only under a process that has registered. If the controller knows of none, they are damaged.
  const earlier = state !== null && found.crcs.size === MARKS.length ? state.processes : [];
  const processes = withProcess(earlier, { incarnation: cleanStopOf });
  return { ...fresh, processes, pageCache: state?.pageCache ?? null } satisfies DirectoryState;
}
