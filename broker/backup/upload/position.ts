import { type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import type { Term } from "../../replication/leader/term.ts";
import type { Replica } from "../../replication/replica.ts";
import type { RemoteState } from "../../storage/remote/remote-state.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import { currentRemote } from "./backup-term.ts";
import type { HistoryWriter } from "./history-writer.ts";
import type { KnownHistory } from "./manifests.ts";

/** A partition at one moment. Its manifests are those of that moment, because later ones may end above `endOffset`. */
export interface Position extends PartitionRef {
  readonly leaderEpoch: LeaderEpoch;
  readonly logStart: Offset;
  /** The high watermark. */
  readonly endOffset: Offset;
  readonly replica: Replica;
  readonly term: Term;
  readonly remote: RemoteState | null;
  readonly historyWriter: HistoryWriter | null;
  readonly writtenHistory: KnownHistory | null;
  /** Orders the positions of one broker. */
  readonly serial: number;
}

/** Null unless the replica leads, and knows which of its records are committed. */
export function positionOf(replica: Replica, historyWriter: HistoryWriter | null, serial: number): Position | null {
  const { topicId, partition, leaderEpoch, highWatermark: endOffset, term } = replica;
  if (term?.isReady !== true) return null;
  return {
    topicId,
    partition,
    leaderEpoch,
    logStart: lowerOffset(replica.log.logStart, endOffset),
    endOffset,
    replica,
    term,
    remote: currentRemote(replica),
    historyWriter,
    writtenHistory: historyWriter?.newest ?? null,
    serial,
  };
}
