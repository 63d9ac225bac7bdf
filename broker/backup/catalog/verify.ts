import type { VerificationReport } from "#contract/backup-reports.ts";
import { nextSteps } from "./intact-point.ts";
import { findLosses } from "./losses.ts";
import type { ResolvedPoint } from "./resolve.ts";

export interface Verification {
  readonly partitionCount: number;
  /** Of the batches whose checksums were verified. */
  readonly verifiedBytes: number;
  /** Empty if the restore point can be restored. */
  readonly problems: VerificationReport["problems"];
  /** What to do about the problems, in one line. */
  readonly remedy?: string;
}

export interface VerifyOptions {
  /** Checks only that the remote segments exist with the right size, and does not download them. */
  readonly isQuick?: boolean | undefined;
  /** Called after each download. An error that it throws ends the verification. */
  readonly onProgress?: ((verifiedBytes: number) => void) | undefined;
}

/** Reads everything that a restore would read, and writes nothing. Rejects with ObjectStoreError if the store fails. */
export async function verifyPoint(
  { backup, point, metadata }: Pick<ResolvedPoint, "backup" | "point" | "metadata">,
  { isQuick = false, onProgress }: VerifyOptions = {},
): Promise<Verification> {
  const names = new Map(metadata.topics.map(({ topicId, name }) => [topicId, name]));
  let verifiedBytes = 0;
  const losses = await findLosses(backup, point.partitions, {
    downloads: ({ part }) => part === "tail" || !isQuick,
    onBytes: (sizeBytes) => {
      verifiedBytes += sizeBytes;
      onProgress?.(verifiedBytes);
    },
  });
  const problems = losses
    .map(({ entry: { topicId, partition }, message }) => ({ topic: names.get(topicId) ?? topicId, partition, message }))
    .sort((one, other) => one.topic.localeCompare(other.topic) || one.partition - other.partition);
  const verification = { partitionCount: point.partitions.length, verifiedBytes, problems };
  if (losses.length === 0) return verification;
  return { ...verification, remedy: await nextSteps({ backup, point, metadata }, { losses }) };
}
