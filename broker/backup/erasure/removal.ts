import type { RemovalReport, RemovalRequest } from "#contract/backup-reports.ts";
import { restorePinName } from "#contract/restore.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { invalid } from "../admin/rejection.ts";
import { backupGenerations } from "../catalog/backups.ts";
import { type Pin, StoredBackup } from "../catalog/stored-backup.ts";
import { Deleter } from "../expiry/deleter.ts";
import { BackupKeys } from "../format/backup-keys.ts";
import { type LiveCluster, type PlannedGeneration, planRemoval, type RemovalScope } from "./removal-plan.ts";

/** A generation with a younger object has a writer, whatever the administrator believes. */
const QUIET_MS = 60_000;

type FoundPin = Pin & { readonly generation: string; readonly backup: StoredBackup };

/**
 * Removes pins and generations of one cluster (docs/adr/0059). It may be repeated after a failure. Rejects with an
 * error that `outcomeOf` describes.
 */
export async function removeFromBackup(scope: RemovalScope, request: RemovalRequest): Promise<RemovalReport> {
  const { store, clusterId } = scope;
  const generations = await backupGenerations(store, clusterId);
  const backups = generations.map((generation) => new StoredBackup(store, { clusterId, generation }));
  const isSelected = (generation: string): boolean => request.generations.includes(generation);
  const pins = selectPins(await pinsOf(backups), request);
  for (const backup of backups) {
    await rejectIfRestoring(scope.cluster, backup, isSelected(backup.id.generation) ? "generation" : pins);
  }
  // A damaged pin fails the plan, and must be removable.
  const isOfPins = pins.length > 0 && request.generations.length === 0;
  const plan = isOfPins ? new Map<string, PlannedGeneration>() : await planRemoval({ ...scope, backups, isSelected });
  for (const generation of request.generations) checkGeneration(scope, { generation, plan, request });
  const selected = [...plan].filter(([generation]) => isSelected(generation));
  if (!request.validateOnly) {
    const keys = selected.flatMap(([, { unneeded }]) => unneeded.map(({ key }) => key));
    await deleteInOrder(store, { pins, keys, backups: backups.filter(({ id }) => isSelected(id.generation)) });
  }
  return {
    pins: pins.map(({ name, generation, id, timeMs }) => ({ name, generation, pointId: id, timeMs })),
    generations: selected.map(([generation, { unneeded, keptCount }]) => ({
      ...{ generation, keptCount, objectCount: unneeded.length },
      sizeBytes: unneeded.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    })),
    otherGenerations: [...plan.keys()].filter((generation) => !isSelected(generation)),
  };
}

/** A restore that has started on a full bucket has no pin of its own, so only its topic's row shows what it needs. */
export async function rejectIfRestoring(
  cluster: LiveCluster | null,
  backup: StoredBackup,
  removed: "generation" | readonly Pin[],
): Promise<void> {
  for (const { name, restore } of cluster?.topics() ?? []) {
    if (restore?.point.clusterId !== backup.id.clusterId || restore.point.generation !== backup.id.generation) continue;
    const { pointId } = restore.point;
    if (removed !== "generation") {
      const pins = (await backup.pins()).filter(({ id }) => id === pointId);
      if (pins.length === 0 || pins.some(({ key }) => !removed.some((pin) => pin.key === key))) continue;
    }
    throw invalid(`topic ${name} still needs restore point ${pointId}; retry when its restore has completed`);
  }
}

async function pinsOf(backups: readonly StoredBackup[]): Promise<FoundPin[]> {
  const pins: FoundPin[] = [];
  for (const backup of backups) {
    for (const pin of await backup.pins()) pins.push({ ...pin, generation: backup.id.generation, backup });
  }
  return pins;
}

function selectPins(all: readonly FoundPin[], request: RemovalRequest): FoundPin[] {
  const { pins, generations, isForced, validateOnly } = request;
  const selected = pins.map((name) => {
    const [pin, other] = all.filter((one) => name === one.name || name === `${one.generation}/${one.name}`);
    if (pin === undefined) throw invalid(`there is no pin ${JSON.stringify(name)}; see \`tidemark backup list\``);
    if (other !== undefined && other.generation !== pin.generation)
      throw invalid(`several generations have the pin ${name}; name one, such as ${pin.generation}/${name}`);
    if (isForced || validateOnly || !pin.name.startsWith(restorePinName(""))) return pin;
    throw invalid(`a restore may still need the pin ${name}; if that cluster or topic no longer exists, add --force`);
  });
  const left = all.find((pin) => generations.includes(pin.generation) && !selected.includes(pin));
  if (left === undefined) return [...new Set(selected)];
  throw invalid(`generation ${left.generation} has the pin ${left.name}; to remove both, add --pin ${left.name}`);
}

function checkGeneration(
  { store, cluster, clusterId, nowMs }: RemovalScope,
  { generation, plan, request }: { generation: string; plan: Map<string, PlannedGeneration>; request: RemovalRequest },
): void {
  const planned = plan.get(generation);
  if (planned === undefined) {
    const known = [...plan.keys()].join(", ") || "none";
    throw invalid(`there is no generation ${JSON.stringify(generation)}; the cluster has ${known}`);
  }
  if (cluster?.backup?.generation === generation && cluster.backup.location === store.location) {
    if (cluster.backup.isEnabled) throw invalid(`backup writes to generation ${generation}; turn backup off first`);
    return;
  }
  if (request.validateOnly) return;
  // A command that removes a pin writes a marker, also without a cluster.
  const keys = new BackupKeys({ clusterId, generation });
  const written = planned.unneeded.filter(({ key }) => keys.parsePin(key)?.isMarker !== true);
  if (written.some(({ modifiedMs }) => modifiedMs > nowMs - QUIET_MS))
    throw invalid(`a cluster wrote to generation ${generation} within the last minute; stop that cluster, and retry`);
  if (cluster !== null && !request.isForced)
    throw invalid(`another cluster with this cluster id may use generation ${generation}; if none exists, add --force`);
}

/** As in expiry: a pin that is not listed after the deletion of the restore points finds its own deleted, and fails. */
async function deleteInOrder(
  store: ObjectStore,
  { pins, keys, backups }: { pins: readonly FoundPin[]; keys: readonly string[]; backups: readonly StoredBackup[] },
): Promise<void> {
  const deleter = new Deleter(store);
  const isPoint = (key: string): boolean => backups.some((one) => key.startsWith(one.keys.pointsPrefix));
  for (const { backup, name } of pins) await backup.unpin(name, { isFinal: backups.includes(backup) });
  // Oldest first, so that an interruption makes no older restore point the latest.
  for (const key of keys.filter(isPoint).reverse()) await deleter.add(key);
  await deleter.flush();
  const [late] = await pinsOf(backups);
  if (late !== undefined)
    throw invalid(`the pin ${late.name} was just created, so only restore points were removed; retry once it is gone`);
  // History first: the generation counts as a backup's only while it has other objects.
  for (const key of keys.toReversed()) if (!isPoint(key)) await deleter.add(key);
  await deleter.flush();
}
