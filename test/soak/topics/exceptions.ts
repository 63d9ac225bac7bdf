import type { Exception } from "../growth.ts";

const MIB = 1024 * 1024;

/** Each size is that of a full cache, so that a long run fails if the cache does not level off. */
export const EXCEPTIONS: readonly Exception[] = [
  {
    measure: /: ReceivedEvents\.#entries /,
    valueMax: 5 * MIB,
    reason: "a broker keeps about 4 MiB of cluster events (ADR 46)",
  },
  {
    measure: /: MetadataImage\.#(deletions|completedDeletions) /,
    valueMax: 200_000,
    reason: "a broker remembers the latest 1,000 deleted topics",
  },
  {
    measure: /: AttemptFence\.#highest /,
    valueMax: 200_000,
    reason: "a coordinator's partition remembers 1,000 retried or deleting requests (ADR 87)",
  },
  {
    measure: /: Chunk\.memory /,
    valueMax: 34 * MIB,
    reason: "a leader caches the newest 8 MiB of each log, and four logs last for the whole run",
  },
  {
    measure: /: (Chunk\.\S+|TailBudget\.#held|AbortedTransactions\.#recent) /,
    valueMax: MIB,
    reason: "the index of the cached records",
  },
  { measure: /: compiled code /, valueMax: 64 * MIB, reason: "V8 compiles a function when it has run often enough" },
  { measure: /: roots /, perCycleMax: 150, reason: "V8's own tables grow with the compiled code" },
];
