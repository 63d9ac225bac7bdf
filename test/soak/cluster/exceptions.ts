import { COMPLETED_DELETIONS_KEPT } from "../../../broker/control/metadata-image.ts";
import type { Exception } from "../growth.ts";
import { SEGMENT_BYTES } from "./launcher.ts";

/** Each of these has a limit that a run may not reach. */
export const EXCEPTIONS: readonly Exception[] = [
  {
    measure: /: __\w+ bytes$/,
    valueMax: 3 * SEGMENT_BYTES,
    reason: "a coordinator rewrites its log when it exceeds a segment (ADR 14)",
  },
  { measure: /^controller: journal bytes$/, valueMax: 1.2e6, reason: "a snapshot replaces the journal at 1 MiB" },
  {
    measure: /(^bucket: (topics|backup\/(bundles|history)).*|: steady-tiered) bytes$/,
    valueMax: 200e6,
    reason: "retention and the backup window are times, so the size follows the speed of the cycles",
  },
  {
    measure: /(EventHistory|ReceivedEvents)\.#entries$/,
    perCycleMax: 20,
    reason: "the controller keeps 2 MiB of cluster events, and a broker 4 MiB (ADR 46)",
  },
  {
    measure: /ChangeIndex\.#topics$/,
    valueMax: 10_100,
    reason: "the controller remembers 10,000 deleted topics for returning brokers (ADR 31)",
  },
  {
    measure: /MetadataImage\.#(deletions|completedDeletions)$/,
    valueMax: COMPLETED_DELETIONS_KEPT + 100,
    reason: "a broker remembers the latest 1,000 deleted topics",
  },
  {
    measure: /: (metadata\.json\S*|backup\/metadata) bytes$/,
    valueMax: 1.5e6,
    reason: "each copy of a broker's metadata lists the latest 1,000 deleted topics",
  },
  {
    measure: /AttemptFence\.#highest$/,
    valueMax: 5000,
    reason: "each of up to five receivers remembers 1,000 retried or deleting requests (ADR 87)",
  },
  { measure: /LoadTable\.#partitions$/, valueMax: 200, reason: "deleted partitions are removed every minute" },
  { measure: /LogReader\.#hints$/, valueMax: 500, reason: "each log caches a fixed number of read positions" },
  { measure: /VerifiedRange\.#marks$/, valueMax: 500, reason: "a segment has a mark for each of ten minutes (ADR 20)" },
  { measure: /Passwords\.#remembered$/, valueMax: 10_000, reason: "10,000 verified passwords are cached" },
  { measure: /ManifestCache\.#cached$/, perCycleMax: 2, reason: "manifests are cached up to 32,768 segments" },
  { measure: /LayeredMap\.#changes$/, valueMax: 2000, reason: "each map merges its changes when it has 128" },
  {
    measure: /^broker.*(Usages\.#usages|objects of RateLimiter)$/,
    valueMax: 2100,
    reason: "idle quota usages are removed when there are 1,000",
  },
  {
    measure: /RegistryState\.(entries|retiredIds|formerSubjects)$/,
    perCycleMax: 1,
    reason: "a deleted schema id is never reused, and has its own entry until old ids are merged (ADR 72)",
  },
  { measure: /CachedWorker\.#results$/, perCycleMax: 1, reason: "2 MiB of parsed schemas are cached" },
  { measure: /SegmentCatalog\.#indexes$/, perCycleMax: 3, reason: "remote indexes are cached up to a size" },
  {
    measure: /AbortedTransactions\.#recent$/,
    perCycleMax: 3,
    reason: "an aborted transaction is cached while its marker is among the newest 4 MiB of its log",
  },
  {
    measure: /SampledHistory\.#(series|frames|freeSlots)$/,
    perCycleMax: 10,
    reason: "the console keeps the figures of the last hour",
  },
  {
    measure: /^(broker \d|controller): all (objects of (Object|Array)|array elements|map and set entries)$/,
    perCycleMax: 80,
    reason: "the contents of the collections that have exceptions, mostly cluster events",
  },
  {
    measure: /^(broker \d|controller): heap bytes$/,
    perCycleMax: 15_000,
    reason: "the contents of the collections that have exceptions, mostly cluster events",
  },
];
