import { type Able, AUTO_RESTORE, BACKUP, can, RESTORE_SOURCE } from "#contract/abilities.ts";
import type { Registration } from "#contract/control.ts";
import type { BrokerStore } from "#contract/tiering.ts";
import type { State } from "../state.ts";

/*
 * A broker without backup would keep every restore point from being complete, and one without the source would serve a
 * restored partition as an empty one. So both start only when every broker supports them, and from then on no other
 * broker registers. Both are decided in one queue.
 */

export const hasBackupStore = (broker: Able & { readonly objectStore?: BrokerStore }, location: string): boolean =>
  can(broker, BACKUP) && broker.objectStore?.location === location;

/** Why the broker must not join, in one line; null if it may. */
export function backupMismatch(state: State, registration: Registration): string | null {
  const { backup, restore, backupOptions } = state;
  const broker = `broker ${registration.brokerId}`;
  if (restore?.phase === "restoring" && !can(registration, restore.isInOwnStore ? AUTO_RESTORE : RESTORE_SOURCE)) {
    const has = `${broker} has no restore source`;
    return `${has}, but the cluster has not copied its history yet; start it with the source`;
  }
  if (backup === null || hasBackupStore(registration, backup.location)) return null;
  const has = `${broker} does not use the object store ${backup.location}`;
  const restoring = state.topics.values().find((topic) => topic.restore?.scope === "topic");
  if (restoring !== undefined) {
    return `${has}, but topic ${restoring.name} is being restored from that store; start the broker with it`;
  }
  // The host may have turned backup off, or moved it, and the row has yet to follow.
  const isWanted = backupOptions.settings !== null && (backupOptions.location ?? backup.location) === backup.location;
  if (!backup.isEnabled || !isWanted) return null;
  return `${has}, but the cluster is backed up there; start the broker with that store, or turn backup off first`;
}
