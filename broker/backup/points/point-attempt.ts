import { assert } from "#base/assert.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Problem } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { BackupHost } from "../backup-host.ts";
import { gapsOf } from "../format/coverage.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { takeEndOffsets } from "./end-offsets.ts";
import { backupMetadataOf } from "./metadata-snapshot.ts";
import type { PointChain } from "./point-chain.ts";
import { selectEntries } from "./point-entries.ts";
import {
  brokersUnreachable,
  METADATA_CHANGED,
  NO_CONTROLLER,
  PREFIX_CONFLICT,
  partitionsNotReady,
  partitionsOutdated,
} from "./problems.ts";
import type { Covered, ResponseOf } from "./round-messages.ts";
import { requiredBrokers } from "./required-brokers.ts";
import type { RoundPeers } from "./round-peers.ts";

export interface AttemptContext {
  readonly host: BackupHost;
  readonly peers: RoundPeers;
  readonly chain: PointChain;
}

export interface AttemptPlan {
  readonly attempt: string;
  /** Those that responded to the probe. */
  readonly brokers: readonly BrokerId[];
  readonly pauseMs: number;
  readonly allowsPartial: boolean;
  /** As in `PointContent`. */
  readonly ageMs: number | null;
}

export type AttemptOutcome =
  | { readonly kind: "failed"; readonly problem: Problem }
  | {
      readonly kind: "stored";
      readonly timeMs: number;
      readonly metadata: BackupMetadata;
      /** False if the newest restore point had the same content. */
      readonly isWritten: boolean;
      /** Why the restore point is partial; null if it is complete. */
      readonly problem: Problem | null;
    };

const failed = (problem: Problem): AttemptOutcome => ({ kind: "failed", problem });

/** One attempt at a restore point (docs/adr/0049). `chain` is loaded. Rejects with ObjectStoreError. */
export async function attemptPoint(context: AttemptContext, plan: AttemptPlan): Promise<AttemptOutcome> {
  const { host, peers, chain } = context;
  const { cluster } = host;
  const previous = chain.newest;
  const timeMs = chain.nextTimeMs();
  const ends = await takeEndOffsets(host, peers, plan);
  if (ends.kind === "failed") return ends;
  // The metadata is read after the end offsets, so it has the topics, ACLs and producer ids of every record.
  if (host.tasks.isStopped || cluster.backup === null) return failed(METADATA_CHANGED);
  const metadata = backupMetadataOf(host, cluster.backup);
  const { intervalMs } = cluster.backup;
  const rows = metadata.topics.flatMap(({ topicId }) => cluster.partitions(topicId));
  const absent = cluster.brokers().filter(({ id }) => !plan.brokers.includes(id));
  // An absent broker may be a newer leader, unless the controller has fenced or demoted it.
  if (absent.length > 0 && !host.session.isRegistered) return failed(NO_CONTROLLER);
  const silent = requiredBrokers(host).filter((id) => !plan.brokers.includes(id));
  if (silent.length > 0 && !(plan.allowsPartial && rows.some(({ leader }) => silent.includes(leader)))) {
    return failed(brokersUnreachable(silent));
  }
  if (!plan.allowsPartial && ends.partitionCount < rows.length) {
    return failed(partitionsNotReady(rows.length - ends.partitionCount));
  }
  if (previous !== null && hasUnknownEpoch(previous, rows)) chain.conflict ??= PREFIX_CONFLICT;
  if (chain.conflict !== null) return failed(chain.conflict);
  const { responses, coverProblem } = await coverAll(context, plan, previous?.id ?? null);
  if (coverProblem !== null && (!plan.allowsPartial || responses.size === 0)) return failed(coverProblem);
  const { partitions, failures } = selectEntries(rows, {
    topics: metadata.topics,
    responses,
    previous: previous?.partitions ?? [],
  });
  const problem = failures.length === 0 ? null : (coverProblem ?? partitionsOutdated(failures));
  if (problem !== null && !plan.allowsPartial) return failed(problem);
  assert(silent.length === 0 || problem !== null, "every required broker takes part in a complete restore point");
  if (host.tasks.isStopped) return failed(METADATA_CHANGED);
  const writers = Object.fromEntries(Array.from(responses.values(), (one) => [one.writer, one.lastSequence]));
  const outdated = failures.map(({ topicId, partition }) => ({ topicId, partition }));
  const [gap] = gapsOf({ partitions, outdated }, metadata);
  if (gap !== undefined) return failed({ reason: "CoverageGap", message: gap });
  const isWritten = await chain.append({
    timeMs,
    metadata,
    writers,
    partitions,
    outdated,
    intervalMs,
    ageMs: plan.ageMs,
  });
  return { kind: "stored", timeMs, metadata, isWritten, problem };
}

/** Only a copy of this cluster can have written an entry with a leader epoch that no broker knows. */
function hasUnknownEpoch(previous: RestorePoint, rows: readonly PartitionRow[]): boolean {
  const epochs = new Map(rows.map((row) => [partitionKey(row), row.leaderEpoch]));
  return previous.partitions.some((entry) => entry.leaderEpoch > (epochs.get(partitionKey(entry)) ?? Infinity));
}

async function coverAll(
  { host, peers, chain }: AttemptContext,
  { brokers, attempt }: AttemptPlan,
  previous: string | null,
): Promise<{ responses: Map<BrokerId, Covered>; coverProblem: Problem | null }> {
  const cover = async (broker: BrokerId): Promise<ResponseOf<"cover"> | null> => {
    for (;;) {
      const response = await peers.ask(broker, "cover", { attempt, previous });
      if (response?.kind !== "pending" || host.tasks.isStopped) return response;
    }
  };
  const responses = await Promise.all(brokers.map(cover));
  const covered = new Map<BrokerId, Covered>();
  let coverProblem: Problem | null = null;
  for (const [index, broker] of brokers.entries()) {
    const response = responses[index];
    if (response?.kind === "failed") {
      const { reason, message } = response.problem;
      if (reason === "BackupDamaged") chain.invalidate();
      coverProblem ??= { reason, message: `broker ${broker}: ${message}` };
    } else if (response?.kind === "covered") covered.set(broker, response);
    else coverProblem ??= brokersUnreachable([broker]);
  }
  return { responses: covered, coverProblem };
}
