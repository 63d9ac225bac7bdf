import type { BigIntStats } from "node:fs";
import { deflateRawSync, inflateRawSync } from "node:zlib";

/** A line of a machine's journal. The two events of one write or fsync have the same `call`. */
export type DiskEvent = { readonly fileId: string } & (
  | { readonly kind: "overwriting"; readonly call: string; readonly position: number; readonly previous: string }
  | { readonly kind: "overwritten" | "syncing"; readonly call: string }
  | { readonly kind: "synced"; readonly call: string; readonly sizeBytes: number }
  /** A write with O_DSYNC has completed. It makes only its own bytes durable. */
  | { readonly kind: "writtenThrough"; readonly position: number; readonly end: number }
  | { readonly kind: "truncated"; readonly sizeBytes: number }
);

/** A line of the journal: a process starts, so no write of an earlier process is still in flight. */
export const PROCESS_START = "started";

/** Survives a rename, and differs when an inode is reused. */
export const fileIdOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}-${birthtimeNs}`;

/** Most overwritten bytes are the zeros of a prewritten file. */
export const packed = (bytes: Uint8Array): string => deflateRawSync(bytes, { level: 1 }).toString("base64");

/** The leading line feed ends a line that a killed process left incomplete. */
export const lineOf = (event: DiskEvent): string => `\n${JSON.stringify(event)}`;

interface Overwrite {
  readonly call: string;
  readonly position: number;
  readonly previous: Buffer;
}

/** What a power loss can take from one file. */
export class UnsyncedChanges {
  syncedBytes = 0;
  /** Oldest first. */
  overwrites: Overwrite[] = [];
  readonly #completedWrites = new Set<string>();
  /** An fsync covers only the writes that completed before it began. */
  readonly #coveredBySync = new Map<string, ReadonlySet<string>>();

  apply(event: DiskEvent): void {
    switch (event.kind) {
      case "overwriting":
        this.overwrites.push({ ...event, previous: inflateRawSync(Buffer.from(event.previous, "base64")) });
        break;
      case "overwritten":
        this.#completedWrites.add(event.call);
        break;
      case "syncing":
        this.#coveredBySync.set(event.call, new Set(this.#completedWrites));
        break;
      case "synced":
        for (const call of this.#coveredBySync.get(event.call) ?? []) this.#settle(call);
        this.#coveredBySync.delete(event.call);
        // Concurrent fsyncs of a file complete in any order.
        this.syncedBytes = Math.max(this.syncedBytes, event.sizeBytes);
        break;
      case "writtenThrough":
        this.#forget(event);
        this.syncedBytes = Math.max(this.syncedBytes, event.end);
        break;
      case "truncated":
        this.#forget({ position: event.sizeBytes, end: Number.POSITIVE_INFINITY });
        this.syncedBytes = Math.min(this.syncedBytes, event.sizeBytes);
    }
  }

  completeWrites(): void {
    for (const { call } of this.overwrites) this.#completedWrites.add(call);
  }

  #settle(call: string): void {
    this.#completedWrites.delete(call);
    this.overwrites = this.overwrites.filter((overwrite) => overwrite.call !== call);
  }

  /** No earlier content of this range can return. */
  #forget(range: { position: number; end: number }): void {
    const parts = this.overwrites.flatMap(({ call, position, previous }) => {
      const [from, to] = [Math.max(0, range.position - position), Math.max(0, range.end - position)];
      return [
        { call, position, previous: previous.subarray(0, from) },
        { call, position: position + to, previous: previous.subarray(to) },
      ];
    });
    this.overwrites = parts.filter(({ previous }) => previous.length > 0);
  }
}

/** By file id. */
export function unsyncedChangesIn(journal: string): Map<string, UnsyncedChanges> {
  const files = new Map<string, UnsyncedChanges>();
  for (const line of journal.split("\n")) {
    if (line === PROCESS_START) for (const file of files.values()) file.completeWrites();
    if (!line.endsWith("}")) continue;
    const event = JSON.parse(line) as DiskEvent;
    files.getOrInsertComputed(event.fileId, () => new UnsyncedChanges()).apply(event);
  }
  return files;
}
