import type { BackupOptions } from "#contract/backup-options.ts";
import { objectNameOf } from "../../ports/kubernetes.ts";
import { backupSettingsOf } from "../../resources/backup.ts";
import { storeLocationAt } from "../../specs/broker-json.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { objectStoreLocationOf } from "../../specs/object-store.ts";
import { isEnforced, type Protection, protectionOf } from "../../specs/protection.ts";
import { acceptedRestoreOf } from "./plans/restore-plan.ts";
import { configHashOf, templateOf } from "./plans/stateful-set-plan.ts";
import { type RunningBrokers, runningProtectionOf } from "./security/running-protection.ts";

export interface BackupObserved extends RunningBrokers {
  /** False while the pods or the StatefulSet have not been read. */
  readonly areBrokersKnown: boolean;
}

const isSecured = (protection: Protection | null): boolean =>
  protection !== null && (isEnforced(protection, "authentication") || isEnforced(protection, "authorization"));

/** A broker that still runs with an earlier, open configuration would serve the restored records to every client. */
function isSecuredThroughout(cluster: ClusterResource, observed: BackupObserved): boolean {
  const { groups, template } = runningProtectionOf(observed);
  const running = [...groups.map(({ protection }) => protection), ...(observed.statefulSet === null ? [] : [template])];
  return observed.areBrokersKnown && [protectionOf(cluster), ...running].every(isSecured);
}

/**
 * What `spec.backup` and `spec.restore` ask of the controller.
 * @param cluster  with `security` written out.
 */
export function backupOptionsOf(cluster: ClusterResource, observed: BackupObserved): BackupOptions {
  const { backup, restore, replicas, security } = cluster.spec;
  const { configMap, statefulSet } = observed;
  // The pod template counts, so that backup continues while another store is not applied or its roll has failed.
  const locationOf = (): string | null =>
    storeLocationAt(configMap, configHashOf(templateOf(statefulSet))) ?? objectStoreLocationOf(cluster);
  const location = backup === undefined ? null : locationOf();
  const isRestoring = restore !== undefined || acceptedRestoreOf(cluster, configMap) !== null;
  return {
    ...objectNameOf(cluster),
    settings: backup === undefined ? null : backupSettingsOf(backup),
    ...(location === null ? {} : { location }),
    restore: isRestoring
      ? { brokerCount: replicas, isSecured: isSecuredThroughout(cluster, observed), allowOpen: security === "Open" }
      : null,
  };
}
