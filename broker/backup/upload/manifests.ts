import { type Offset, plusRecords } from "#base/ids.ts";
import type { RemoteState } from "../../storage/remote/remote-state.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { encodeManifest, remoteStateOf } from "../../remote/format/manifest-codec.ts";
import { bodyOf } from "../../remote/format/object-body.ts";
import type { Draft } from "../../remote/upload/draft-state.ts";
import type { History } from "../format/restore-point.ts";
import type { BackupTerm } from "./backup-term.ts";
import { type CompactionGuard, EXPIRED_GUARD } from "./compaction-guard.ts";

/** What a leader keeps in memory of a manifest. */
export interface KnownHistory extends History {
  /** The manifest has the records from this offset on, and perhaps earlier ones. */
  readonly startOffset: Offset;
  /** From this log start on, the manifest may have a remote segment that is no longer needed. */
  readonly trimAt: Offset;
  /** For an upload that continues at `endOffset`. */
  readonly guard: CompactionGuard;
}

/** Of a manifest that the leader has not read. */
export function unreadHistory({ manifest, endOffset, sizeBytes }: History, startOffset: Offset): KnownHistory {
  return { manifest, endOffset, sizeBytes, startOffset, trimAt: plusRecords(startOffset, 1), guard: EXPIRED_GUARD };
}

export const tieredHistory = (remote: RemoteState): KnownHistory => unreadHistory(remote, remote.startOffset);

/** Uploads a manifest of the backup's generation. The draft has at least one remote segment. */
export async function putManifest(term: BackupTerm, draft: Draft, guard: CompactionGuard): Promise<KnownHistory> {
  const { context, replica } = term;
  term.check();
  const manifest: Manifest = { ...draft, id: term.newId(), tieringEpoch: 0 };
  const bytes = encodeManifest(manifest);
  await context.store.put(context.keys.manifest(replica, manifest.id), bodyOf(bytes));
  context.figures.uploadedBytes += bytes.length;
  context.manifests.put(replica, manifest);
  return { ...tieredHistory(remoteStateOf(manifest)), trimAt: draft.segments[0]!.endOffset, guard };
}
