import type { BackupSettings } from "#contract/backup.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import type { TieringFaultName, TieringPlan } from "../tiering/tiering-plan.ts";
import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** A run costs far more than a restore. */
export const RESTORES_IN_RUN = 8;

export interface BackupPlan {
  readonly options: BackupOptions & { readonly settings: BackupSettings };
  /** Replaces the plan in which all topics are tiered. */
  readonly tiering: TieringPlan;
}

interface Tiered {
  readonly topics: readonly TopicPlan[];
  readonly volatileTopic: TopicPlan;
  readonly tiering: TieringPlan;
}

/** These faults end with all topics tiered. */
const TIERING_CHANGES: readonly TieringFaultName[] = ["disableTiering", "disableCopy"];
const TIERING_KEYS = ["remote.storage.enable", "local.retention.ms", "local.retention.bytes", "retention.ms"];

/** Changes the configs of topics, so that only some are tiered. The window is so short that points expire in a run. */
export function backupPlanOf(random: SeededRandom, { topics, volatileTopic, tiering }: Tiered): BackupPlan {
  const tieredShare = random.pick([0, 0, 0.5, 1]);
  const untiered = [...topics, volatileTopic].filter(() => !random.chance(tieredShare));
  const staysUntiered = tiering.enablesAtMs === null && untiered.length > 0;
  for (const { config } of staysUntiered ? untiered : []) {
    for (const key of TIERING_KEYS) delete (config as Record<string, string>)[key];
  }
  const kinds = tiering.kinds.filter((kind) => !staysUntiered || !TIERING_CHANGES.includes(kind));
  const settings = { windowMs: random.pick([8000, 12_000]), intervalMs: random.pick([200, 400, 1000]) };
  return {
    options: { name: "source", settings, restore: null },
    tiering: { ...tiering, kinds: [...kinds, "electUnclean"], isBackedUp: true },
  };
}
