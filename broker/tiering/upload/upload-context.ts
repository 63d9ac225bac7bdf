import { LimitedLogger } from "#base/limited-logger.ts";
import type { TieringReport } from "#contract/tiering.ts";
import type { Compactor } from "#ports/compactor.ts";
import type { Released } from "../../remote/format/manifest.ts";
import { newWriter } from "../../remote/format/object-keys.ts";
import type { RemoteHost } from "../../remote/remote-host.ts";
import type { RemoteLayer } from "../../remote/remote-layer.ts";
import type { Replica } from "../../replication/replica.ts";
import type { Source } from "../../storage/repair/supply.ts";
import { RepeatedReports } from "../../tasks/repeated-reports.ts";
import { GarbageQueue } from "../cleanup/garbage-queue.ts";
import { type BackupNeeds, unneededAmong } from "../cleanup/needed-objects.ts";

const REPORT_AGAIN_MS = 1000;

export interface TieringHost extends RemoteHost {
  /** The result works on `disk`, and has no other user. */
  newCompactor(): Compactor;
  /** The other replicas of the partition, those most likely to respond first. */
  sourcesOf(replica: Replica): readonly Source[];
}

type Shared = "store" | "health" | "keys" | "manifests" | "reader" | "throttle" | "pending" | "limits";

/** What all tiering work on one broker shares. */
export interface UploadContext extends TieringHost, Pick<RemoteLayer, Shared> {
  readonly garbage: GarbageQueue;
  readonly reports: RepeatedReports<{ report(): TieringReport | null }, TieringReport>;
  /** The random part of the names that this process uses. */
  readonly writer: string;
  readonly figures: { badObjects: number; repairedObjects: number };
  /**
   * From 1. The whole process has one counter, so a replica that is reopened within a leader epoch reuses no name, and
   * its manifests sort after any late put from before.
   */
  nextSequence(): number;
  lastSequence(): number;
  /** Restore points may name released objects, so only the expiry of backup deletes those (docs/adr/0049). */
  isBackedUp(): boolean;
  /** See `unneededAmong`. Every deletion asks it first. */
  unneeded(objects: readonly Released[]): Promise<string[]>;
}

export function newUploadContext(host: TieringHost, remote: RemoteLayer, backupNeeds: BackupNeeds): UploadContext {
  const { cluster } = host;
  const { store, health, keys, manifests, reader, throttle, pending, limits } = remote;
  const unneeded = (objects: readonly Released[]): Promise<string[]> =>
    unneededAmong({ cluster, keys, store }, backupNeeds, objects);
  let sequence = 0;
  return {
    ...{ ...host, store, health, keys, manifests, reader, throttle, pending, limits, unneeded },
    logger: new LimitedLogger(host),
    reports: new RepeatedReports(host.tasks, {
      repeatMs: REPORT_AGAIN_MS,
      reportOf: (subject) => subject.report(),
      send: (reports) => reports.forEach((report) => host.session.send(report)),
    }),
    garbage: new GarbageQueue({ ...host, store, unneeded }),
    writer: newWriter(host.random),
    figures: { badObjects: 0, repairedObjects: 0 },
    nextSequence: () => ++sequence,
    lastSequence: () => sequence,
    isBackedUp: () => cluster.backup?.isEnabled === true,
  };
}
