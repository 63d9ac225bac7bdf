import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, int64, string, struct } from "../schema.ts";
import { point, target } from "./32006-describe-backup.ts";

/*
 * AlterBackup: pins or unpins a restore point, restores one topic, or resumes the retention of restored topics.
 * Tidemark's own API.
 */

export const ALTER_OPERATIONS = {
  pin: 0,
  unpin: 1,
  restoreTopic: 2,
  resumeRetention: 3,
  acceptStore: 4,
  remove: 5,
} as const;

const request = {
  operation: int8,
  /** For `pin` and `restoreTopic`. `unpin` uses its cluster id. */
  target,
  /** The name of the pin, or of the new topic. */
  name: string,
  /** The topic in the restore point. For `resumeRetention`, null means every topic. */
  topic: string.nullable(),
  /** For `unpin`: the pin may be that of another cluster's restore. */
  isForced: boolean,
  /** For `restoreTopic` and `resumeRetention`. */
  validateOnly: boolean,
  timeoutMs: int32,
  /** For `remove`, which also uses `isForced` and `validateOnly`. */
  pins: array(string).tagged(0),
  generations: array(string).tagged(1),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** Null after an error, and for `resumeRetention` and `acceptStore`. */
  point: struct(point).nullable().default(null),
  /** The topics whose retention has been resumed, or would be. */
  topics: array(string).default([]),
  warnings: array(string).default([]),
  /** For `remove`. */
  removal: struct({
    pins: array({ name: string, generation: string, pointId: string, timeMs: int64 }),
    generations: array({ generation: string, objectCount: int64, sizeBytes: int64, keptCount: int64 }),
    otherGenerations: array(string),
  }).tagged(0),
};

export type AlterBackupRequest = Infer<typeof request>;
export type AlterBackupResponse = Draft<typeof response>;
export type AlteredBackup = Infer<typeof response>;

export const alterBackup = defineApi({
  key: 32_007,
  name: "AlterBackup",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
