import type { BackupOptions, RestoreOptions } from "#contract/backup-options.ts";
import { objectNameOf } from "../../ports/kubernetes.ts";
import { backupSettingsOf } from "../../resources/backup.ts";
import { storeLocationAt, storesAt } from "../../specs/broker-json.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { canonical } from "../../specs/hash.ts";
import { objectStoreJson, objectStoreLocationOf } from "../../specs/object-store.ts";
import { isEnforced, type Protection, protectionOf } from "../../specs/protection.ts";
import { acceptedRestoreOf, ignoredBackupOf, withRestore } from "./plans/restore-plan.ts";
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

/** A broker that has not restarted since the spec was corrected would offer the wrong restore point, or none. */
function hasOutdatedBrokers(cluster: ClusterResource, { pods, configMap, areBrokersKnown }: BackupObserved): boolean {
  const wanted = canonical([objectStoreLocationOf(cluster), objectStoreJson(cluster).restore ?? null]);
  const hashes = new Set(pods.map(({ configHash }) => configHash ?? null));
  const running = Array.from(hashes, (hash) => storesAt(configMap, hash));
  return !areBrokersKnown || running.some((one) => canonical([one?.location ?? null, one?.restore ?? null]) !== wanted);
}

function restoreOptionsOf(cluster: ClusterResource, observed: BackupObserved): RestoreOptions | null {
  const { backup, replicas, security, restore = acceptedRestoreOf(cluster, observed.configMap) } = cluster.spec;
  const isAutomatic = backup?.autoRestore === true;
  if (restore === null && backup === undefined) return null;
  const ignored = ignoredBackupOf(cluster);
  const check = ignored === undefined ? {} : { ignored };
  return {
    brokerCount: replicas,
    isSecured: isSecuredThroughout(cluster, observed),
    allowOpen: security === "Open",
    ...(isAutomatic && { automatic: restore === null ? "only" : "withSource" }),
    ...(backup !== undefined &&
      !isAutomatic &&
      (restore === null ? { backupCheck: check } : { successorCheck: check })),
    ...(hasOutdatedBrokers(withRestore(cluster, restore), observed) && { hasOutdatedBrokers: true }),
  };
}

/**
 * What `spec.backup` and `spec.restore` ask of the controller.
 * @param cluster  with `security` written out.
 */
export function backupOptionsOf(cluster: ClusterResource, observed: BackupObserved): BackupOptions {
  const { backup } = cluster.spec;
  const { configMap, statefulSet } = observed;
  // The pod template counts, so that backup continues while another store is not applied or its roll has failed.
  const locationOf = (): string | null =>
    storeLocationAt(configMap, configHashOf(templateOf(statefulSet))) ?? objectStoreLocationOf(cluster);
  const location = backup === undefined ? null : locationOf();
  return {
    ...objectNameOf(cluster),
    settings: backup === undefined ? null : backupSettingsOf(backup),
    ...(location === null ? {} : { location }),
    restore: restoreOptionsOf(cluster, observed),
  };
}
