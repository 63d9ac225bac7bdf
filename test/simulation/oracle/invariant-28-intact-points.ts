import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { failureOf } from "../../../broker/backup/catalog/backup-error.ts";
import { openPoint } from "../../../broker/backup/catalog/resolve.ts";
import { StoredBackup } from "../../../broker/backup/catalog/stored-backup.ts";
import { type VerifyOptions, verifyPoint } from "../../../broker/backup/catalog/verify.ts";
import type { StoredPoint } from "../backup/bucket-history.ts";
import type { Bucket } from "../world/object-store.ts";

export const INTACT_POINTS = 28;

/** A restore point or a pin has all its objects for as long as it exists. Null, or what it lacks in the bucket. */
export async function pointProblem(
  bucket: Bucket,
  { backup, point }: StoredPoint,
  options?: VerifyOptions,
): Promise<string | null> {
  const store = new MemoryObjectStore({ objects: new Map(bucket) });
  try {
    const [problem] = (await verifyPoint(await openPoint(new StoredBackup(store, backup), point.id), options)).problems;
    return problem === undefined ? null : `${problem.topic}-${problem.partition}: ${problem.message}`;
  } catch (error) {
    const failure = failureOf(error);
    if (failure === null) throw error;
    return failure.message;
  }
}
