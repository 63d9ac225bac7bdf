import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int8, int16, int32, int64, string, struct, timestampMs } from "../schema.ts";

/*
 * DescribeBackup: reports the state of backup, lists the cluster's backups, or verifies a restore point. Tidemark's own
 * API. The structs are those of common/contract/backup-reports.ts.
 */

export const DESCRIBE_OPERATIONS = { status: 0, list: 1, verify: 2 } as const;

/** As `timeMs`: no time is given. */
export const NO_TIME = Number.MIN_SAFE_INTEGER;

/** Selects a restore point, as `RestoreTarget` does. */
export const target = struct({
  clusterId: string.nullable(),
  timeMs: int64,
  name: string.nullable(),
  allowPartial: boolean,
});

export const point = { clusterId: string, generation: string, pointId: string, timeMs: int64 };

const window = struct({ fromMs: timestampMs, toMs: timestampMs }).nullable();

const request = {
  operation: int8,
  /** For `verify`, as is `isQuick`. */
  target,
  isQuick: boolean,
  timeoutMs: int32,
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable(),
  /** For `status`. Null if backup is off. */
  status: struct({
    windowMs: int64,
    intervalMs: int64,
    window,
    /** As in `BackupProgress`; −1 until the backup coordinator has reported it. */
    ageMs: int64,
    /** Why backup waits or fails. */
    problem: string.nullable(),
  })
    .nullable()
    .default(null),
  /** For `status`. Null if nothing was restored. */
  restore: struct({
    restoringTopicCount: int32,
    pausedTopicCount: int32,
    /** The reason is that of a condition. */
    failure: struct({ reason: string, message: string }).nullable(),
  })
    .nullable()
    .default(null),
  /** For `list`. */
  backups: array({
    clusterId: string,
    generation: string,
    name: string.nullable(),
    namespace: string.nullable(),
    ancestors: array(point),
    window,
    newest: struct({ pointId: string, timeMs: int64, isPartial: boolean }),
    pins: array({ name: string, pointId: string, timeMs: int64 }),
    gaps: array({ fromMs: int64, toMs: int64 }).tagged(0),
  }).default([]),
  /** For `verify`. Until `isDone`, the client repeats the request at this broker, naming `verification.point`. */
  isDone: boolean.default(true),
  verification: struct({
    point: struct(point),
    isPartial: boolean,
    partitionCount: int32,
    verifiedBytes: int64,
    problemCount: int32,
    problems: array({ topic: string, partition: int32, message: string }),
    warnings: array(string),
  })
    .nullable()
    .default(null),
};

export type DescribeBackupRequest = Infer<typeof request>;
export type DescribeBackupResponse = Draft<typeof response>;
export type DescribedBackup = Infer<typeof response>;

export const describeBackup = defineApi({
  key: 32_006,
  name: "DescribeBackup",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
