import { sleep } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Problem } from "#contract/backup.ts";
import { isNewer, type MetadataVersion } from "#contract/rows.ts";
import type { BackupHost } from "../backup-host.ts";
import { brokersUnreachable, METADATA_CHANGED, PAUSE_EXPIRED } from "./problems.ts";
import type { RoundPeers } from "./round-peers.ts";

const CATCH_UP_MS_MAX = 1000;
const CATCH_UP_POLL_MS = 5;

export type EndOffsets =
  { readonly kind: "taken"; readonly partitionCount: number } | { readonly kind: "failed"; readonly problem: Problem };

/**
 * Has the brokers take end offsets that are consistent with each other (docs/adr/0049). Each step ends on all brokers
 * before the next begins. On success this broker's metadata is at least as new as every other broker's was, so it names
 * every leader that any of them knew.
 */
export async function takeEndOffsets(
  host: BackupHost,
  peers: RoundPeers,
  { brokers, attempt, pauseMs }: { brokers: readonly BrokerId[]; attempt: string; pauseMs: number },
): Promise<EndOffsets> {
  const topics = host.cluster.topics();
  let responded = await peers.askAll(brokers, "pause", { attempt, pauseMs });
  if (responded.size === brokers.length) responded = await peers.askAll(brokers, "offsets", { attempt });
  if (responded.size === brokers.length) responded = await peers.askAll(brokers, "records", { attempt });
  const resumed = await peers.askAll(responded.keys(), "resume", { attempt });
  const silent = brokers.filter((broker) => !resumed.has(broker));
  if (silent.length > 0) return { kind: "failed", problem: brokersUnreachable(silent) };
  const responses = [...resumed.values()];
  if (!responses.every(({ wasPaused }) => wasPaused)) return { kind: "failed", problem: PAUSE_EXPIRED };
  const isCaughtUp = await catchUp(
    host,
    responses.flatMap(({ version }) => version ?? []),
  );
  // A restore point must have every topic that existed at its time.
  const hasAllTopics = topics.every(({ topicId }) => host.cluster.topic(topicId) !== undefined);
  if (!isCaughtUp || !hasAllTopics) return { kind: "failed", problem: METADATA_CHANGED };
  return { kind: "taken", partitionCount: responses.reduce((sum, { partitionCount }) => sum + partitionCount, 0) };
}

async function catchUp({ clock, cluster }: BackupHost, versions: readonly MetadataVersion[]): Promise<boolean> {
  const untilMs = clock.monotonic() + CATCH_UP_MS_MAX;
  while (versions.some((version) => isNewer(version, cluster.version))) {
    if (clock.monotonic() >= untilMs) return false;
    await sleep(clock, CATCH_UP_POLL_MS);
  }
  return true;
}
