export interface KnownSeed {
  readonly seed: number;
  readonly story: string;
  readonly isDense?: true;
}

/**
 * Seeds that once found a bug, and what it was. They always run first. A change of the workload changes what a seed
 * does, so that a seed is a reminder to look there, and the smallest test beside the code holds the rule.
 * `isDense`: the seed runs `--with damage`.
 */
const seeds: readonly KnownSeed[] = [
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
  { seed: 96, story: "recovery took an unreadable page for a lost write, and truncated the last copy after it" },
  { seed: 327, story: "log comparison used the log end of a replica that was still writing the last copy" },
  { seed: 50147, story: "a cancellation removed the replica of an offline partition that had the last copy" },
  { seed: 306, story: "recovery truncated at a lost write, and deleted the last copy of the batch after it" },
  { seed: 885, story: "a copier kept sleeping past its transaction timeout after the last fault" },
  { seed: 9, story: "a restart forgot a failed fsync, because the fsync of the I/O error marker had failed too" },
  { seed: 270101146, story: "recovery kept a damaged segment end, and never synced the bytes after it" },
  { seed: 270101152, story: "a request to extend the best log was lost with its control stream, and not repeated" },
  { seed: 270105073, story: "repair took another partition's batches from a pending copy of a misdirected page" },
  { seed: 168, story: "a marker that its coordinator had given up aborted a part of the producer's next transaction" },
  { seed: 351, story: "two batches around a gap confirmed each other's flipped epoch, which cost committed records" },
  { seed: 270108167, story: "repair overwrote misplaced batches, the last copy of records after a power loss" },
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
  { seed: 23505, isDense: true, story: "damage that began in a length field was taken for a torn write" },
  { seed: 23872, isDense: true, story: "a group ignored partitions that were added while its log was below min ISR" },
  { seed: 25174, isDense: true, story: "a restart forgot a failed fsync that was reported but could not be stored" },
  { seed: 26537, isDense: true, story: "a directory stayed listed as not opened until the next clean stop" },
  { seed: 26720, isDense: true, story: "recovery adopted a flipped epoch that both files contradicted" },
  { seed: 28986, isDense: true, story: "recovery moved the start of an epoch that both files recorded" },
  { seed: 30213, isDense: true, story: "repair gave up records below a log start that a crash would have undone" },
  { seed: 31286, isDense: true, story: "a leader that had lost its log end trusted it in its next epoch" },
  { seed: 31252, isDense: true, story: "a damaged length before more damage was taken for a torn write" },
  { seed: 31658, isDense: true, story: "a follower that was removed from the ISR for lost writes entered the ELR" },
  { seed: 30883, isDense: true, story: "a member with a damaged end won log comparison over a longer committed log" },
  { seed: 32152, isDense: true, story: "a flipped epoch in the last batch undid an epoch that both files recorded" },
  { seed: 33493, isDense: true, story: "a repair whose fsync failed was trusted, because its range was not stored" },
  { seed: 34302, isDense: true, story: "the scrub closed a segment file unsynced during a write" },
  { seed: 32659, isDense: true, story: "a crash during a reset left an ELR member with a short log" },
  { seed: 51021, isDense: true, story: "a skip deleted the intact batches between two damaged ones" },
];

/** Known seeds with disk faults that were recorded without late delivery, which would change their schedules. */
export const seedsWithoutLateDelivery: ReadonlySet<number> = new Set([9, 306, 20753, 23872, 31252, 31286, 50147]);

/** The same as `seeds`, for runs `--with tiering`. */
const tieredSeeds: readonly KnownSeed[] = [
  { seed: 16, story: "an ELR member could lead without the records that the leader had taken from the store" },
  { seed: 34, story: "a manifest named a remote segment that never existed, after retention overtook the uploads" },
];

/** The same as `seeds`, for runs `--with wal --with damage`. */
const damagedWalSeeds: readonly KnownSeed[] = [
  { seed: 5162, story: "repair ignored a follower's pending copy, which had the last intact copy of a record" },
  { seed: 5244, story: "a log was not extended with the first batch of an epoch, although two replicas had it" },
];

/** By the values of `--with`, in alphabetical order. */
const KNOWN_SEEDS: Readonly<Record<string, readonly KnownSeed[]>> = {
  "": seeds.filter(({ isDense }) => isDense !== true),
  damage: seeds.filter(({ isDense }) => isDense === true),
  tiering: tieredSeeds,
  "damage+wal": damagedWalSeeds,
  // A few fresh seeds may lack the events that the checks of coverage require.
  healing: [{ seed: 8, story: "a broker that never returns" }],
  "damage+healing": [{ seed: 1, story: "healing moves" }],
  outages: [
    { seed: 13, story: "a power loss takes the records of unsynced transactions" },
    { seed: 270109008, story: "another such power loss" },
  ],
  schemas: [{ seed: 2, story: "a rewritten registry" }],
  wal: [
    { seed: 66, story: "torn logs" },
    { seed: 70, story: "more torn logs" },
  ],
  "small-thresholds": [
    { seed: 4, story: "transactions and groups" },
    { seed: 5, story: "deleted topics" },
    { seed: 8, story: "compaction" },
  ],
};

/** They run as they were recorded, with syncing turned off in the brokers' configuration. */
export const knownSeedsOf = (modes: readonly string[]): readonly KnownSeed[] =>
  KNOWN_SEEDS[modes.toSorted().join("+")] ?? [];
