/**
 * Seeds that once found a bug, and what it was. They always run first. A change of the workload changes what a seed
 * does, so that a seed is a reminder to look there, and the smallest test beside the code holds the rule.
 * `isDense`: the seed runs `--with damage`.
 */
export const seeds: readonly { readonly seed: number; readonly story: string; readonly isDense?: true }[] = [
  { seed: 1, story: "a silent follower was removed from the ISR and added again every few milliseconds" },
  { seed: 6, story: "an announcement that came during recovery made a broker register before it knew its logs" },
  { seed: 32, story: "a broker kept dialling the address of a controller that was gone for good" },
  { seed: 283, story: "a checkpointed high watermark from before a loss covered records that were never committed" },
  { seed: 357, story: "one that was no member was elected for its later epoch, over members that kept more" },
  { seed: 54, story: "a log copied from a compacted one did not know a batch that its producer sent again" },
  { seed: 5, story: "one that had missed a deletion joined, was killed, led later and showed the deleted records" },
  { seed: 237, story: "a log kept records of its own that ended just where what was left of the leader's began" },
  { seed: 871, story: "a coordinator that was cut off and replaced told a copier an old position" },
  { seed: 1708, story: "the same, to a copier that looked its position up again" },
  { seed: 141, story: "a lone leader that had lost its log end made a consumer reset its offset" },
  { seed: 263, story: "the last batch of an epoch was adopted with the next epoch after a flipped bit" },
  { seed: 854, story: "a share group member never got the assignment of a lost heartbeat response" },
  { seed: 108, story: "log comparison elected a leader that had resigned, over the replica that had the records" },
  { seed: 127, story: "log comparison elected a replica that had lost its directory, while the others were down" },
  { seed: 1020, story: "a leader that had lost its log end won log comparison with uncommitted records" },
  { seed: 13, isDense: true, story: "repair could never copy a segment that had an unreadable page" },
  { seed: 27, isDense: true, story: "a leader that had lost its log end rejected a producer's next sequence" },
  { seed: 131, isDense: true, story: "batches of another partition in a misdirected page passed for intact records" },
  { seed: 133, isDense: true, story: "a first segment that was lost before the first checkpoint became the log start" },
  { seed: 134, isDense: true, story: "repaired batches whose fsync had failed stayed in the page cache only" },
  { seed: 153, isDense: true, story: "a coordinator that had lost its log end returned an old committed offset" },
  { seed: 8507, isDense: true, story: "three failed reads of the checkpoints lost the last copy of a topic id" },
  { seed: 9094, isDense: true, story: "a flipped epoch was adopted after a power loss took the unsynced epochs" },
  { seed: 9123, isDense: true, story: "an older copy of the epochs made recovery truncate intact batches" },
  { seed: 20039, isDense: true, story: "a lost first segment became the log start after an unverified checkpoint" },
  { seed: 20753, isDense: true, story: "an idle log kept an out-of-date epoch checkpoint after its recovery" },
  { seed: 21615, isDense: true, story: "the same flipped epoch in two adjacent batches was adopted" },
  { seed: 21658, isDense: true, story: "recovery accepted a flipped base offset in a last batch after a gap" },
  { seed: 22110, isDense: true, story: "a delayed heartbeat took a member's new assignment, which was not repeated" },
  { seed: 21761, isDense: true, story: "a transient error at the opening of a log kept a partition offline for 30 s" },
  { seed: 23069, isDense: true, story: "a member with a lagging high watermark truncated committed records" },
];
