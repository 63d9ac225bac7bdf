import { NO_OFFSET } from "#base/ids.ts";
import type { CommittedOffset } from "../group-records.ts";

/** `value` with the mark of a group that has moved. It keeps the last copied offset of `before`. */
export const asMoved = (value: CommittedOffset, before: CommittedOffset | undefined): CommittedOffset => ({
  ...value,
  mark: { hasMoved: true, copiedOffset: before?.mark?.copiedOffset ?? NO_OFFSET },
});

interface ClientCommit {
  /** The offset that the commit replaces. */
  readonly stored: CommittedOffset | undefined;
  readonly isMirrored: boolean;
}

/** What is stored for an offset of OffsetCommit or TxnOffsetCommit. */
export function markedCommit(value: CommittedOffset, { stored, isMirrored }: ClientCommit): CommittedOffset {
  const before = stored?.topicId === value.topicId ? stored : undefined;
  return isMirrored || before?.mark ? asMoved(value, before) : value;
}
