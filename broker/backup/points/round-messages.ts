import type { BrokerId } from "#base/ids.ts";
import { parseJson } from "#base/shape.ts";
import type { Problem } from "#contract/backup.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import type { DamagedPart } from "../upload/object-check.ts";
import type { SharedAge } from "./backup-age.ts";

/* The messages of BackupRound. Brokers of two versions exchange them, so fields may only be added. */

export interface PartitionFailure extends PartitionRef, Problem {}

/** Names one attempt at a restore point. Unique within the cluster. */
interface InAttempt {
  readonly attempt: string;
}

export interface Covered {
  readonly kind: "covered";
  readonly writer: string;
  readonly lastSequence: number;
  readonly entries: readonly PartitionBackup[];
  readonly failures: readonly PartitionFailure[];
}

/** The steps of a round, in their order. */
export interface Steps {
  readonly probe: {
    /** `confirmed`: the latest attempt whose end offsets are in a stored restore point. */
    readonly request: {
      readonly confirmed: string | null;
      readonly age: SharedAge;
      /** What the verification has found. Leaders upload it again. */
      readonly damaged?: readonly DamagedPart[] | undefined;
    };
    readonly response: { readonly writer: string; readonly hasChanges: boolean; readonly age: SharedAge };
  };
  /** Pauses appends to `__transaction_state`. */
  readonly pause: { readonly request: InAttempt & { readonly pauseMs: number }; readonly response: object };
  /** Takes the end offsets of `__consumer_offsets` and `__share_group_state`. */
  readonly offsets: { readonly request: InAttempt; readonly response: object };
  /** Takes the end offsets of all topics that are not internal. */
  readonly records: { readonly request: InAttempt; readonly response: object };
  /** Takes the end offsets of `__transaction_state`, whose appends it resumes, and of `__tidemark_schemas`. */
  readonly resume: {
    readonly request: InAttempt;
    readonly response: {
      /** No record was committed that was appended after the step `pause`. */
      readonly wasPaused: boolean;
      readonly partitionCount: number;
      readonly version: MetadataVersion | null;
    };
  };
  /** Uploads the records below the end offsets. The coordinator repeats the request while the response is `pending`. */
  readonly cover: {
    readonly request: InAttempt & { readonly previous: string | null };
    readonly response: Covered | { readonly kind: "pending" } | { readonly kind: "failed"; readonly problem: Problem };
  };
}

export type Step = keyof Steps;
export type RequestOf<Name extends Step> = Steps[Name]["request"];
export type ResponseOf<Name extends Step> = Steps[Name]["response"];

export type RoundRequest = {
  readonly [Name in Step]: RequestOf<Name> & {
    readonly step: Name;
    readonly generation: string;
    readonly coordinator: BrokerId;
  };
}[Step];

/** From any broker to `coordinator`, which responds when a round that began later has ended. */
export interface FlushRequest {
  readonly step: "flush";
  readonly generation: string;
  readonly coordinator: BrokerId;
}

/** A broker responds to `cover` within this time, so that the coordinator can tell a slow store from a dead broker. */
export const COVER_POLL_MS = 1000;

export const encodeMessage = (message: object): Uint8Array => Buffer.from(JSON.stringify(message));

/** Null if the bytes are no JSON object. The fields are not checked: only brokers of the cluster send them. */
export function decodeMessage(bytes: Uint8Array): object | null {
  const value = parseJson(new TextDecoder().decode(bytes));
  return typeof value === "object" ? value : null;
}
