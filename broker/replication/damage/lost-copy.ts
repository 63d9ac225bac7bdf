import { TidemarkError } from "#base/errors.ts";
import type { BrokerId, Offset, TopicId } from "#base/ids.ts";
import { isDeclaredLost } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { ComparedReplica, StoredName } from "../log-store.ts";

/* A broker returns with a copy that an administrator has declared lost (docs/adr/0042). */

/** The copy's directory could not be renamed. The broker must not confirm: the new replica would open it again. */
export class LostCopyLeft extends TidemarkError {}

interface Broker {
  readonly me: BrokerId;
  readonly controller: ControllerLink;
}

export interface LostCopyHost {
  get(topicId: TopicId, partition: number): ComparedReplica | undefined;
  deleteRemoved(name: StoredName, keepFrom?: Offset): void;
}

/** False before the first session, because the stored metadata may list a declaration that has ended. */
export const hasLostCopy = ({ me, controller }: Broker, row: PartitionRow | undefined): boolean =>
  isDeclaredLost(row, me) && controller.hasRegistered;

/** Sets the whole log aside: a skip keeps the leader epochs, so no log comparison finds what the skip has changed. */
export function setLostCopyAside(host: LostCopyHost, name: StoredName): void {
  const log = host.get(name.topicId, name.partition)?.log;
  host.deleteRemoved(name, log !== undefined && log.localStart < log.logEnd ? log.localStart : undefined);
}
