import type { NoInput } from "./no-input.ts";

export interface BackupOverview {
  /** Null if backup is off. */
  readonly backup: {
    /** How long restore points are kept. */
    readonly windowMs: number;
    /** The oldest and the newest complete restore point; null if there is none. */
    readonly window: { readonly fromMs: number; readonly toMs: number } | null;
    /** Of the oldest committed change that no complete restore point covers; 0 if there is none. */
    readonly ageMs: number | null;
    readonly problem: string | null;
  } | null;
  /** Topics that still need the objects of their restore point. */
  readonly restoringTopicCount: number;
  readonly restoreFailure: string | null;
  readonly pausedTopicCount: number;
}

export interface BackupApi {
  "backup.overview": { input: NoInput; output: BackupOverview };
}
