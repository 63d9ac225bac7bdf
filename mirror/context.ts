import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { MirrorGap, MirrorIssue } from "#contract/mirror-report.ts";
import type { AdminClient } from "../client/admin/admin-client.ts";
import type { RegistryApi } from "../client/schemas/registry/registry-api.ts";
import type { MirrorSettings } from "./settings.ts";

/** Tells the target cluster what is selected but not copied. */
export interface MirrorReporter {
  /** States all current issues of `scope` after a round, and logs the new ones. */
  replace(scope: string, issues: readonly MirrorIssue[]): void;
  /**
   * Logs the gap, and resolves once the target has stored it; it retries until then. Wait for it before the append
   * that skips the offsets, because no later process can detect the gap. Repeating a gap is harmless.
   */
  recordGap(gap: MirrorGap): Promise<void>;
}

/** What the clusters do not report themselves. */
export interface KnownProtection {
  readonly sourceUsesIam: boolean;
  /** Applies only to brokers that do not report their authorization. */
  readonly targetEnforcesAcls: boolean;
}

/** What every part of the mirror process uses. */
export interface MirrorContext {
  readonly settings: MirrorSettings;
  readonly source: AdminClient;
  readonly sourceClusterId: string;
  readonly target: AdminClient;
  readonly known?: KnownProtection;
  /** Null unless schemas are copied. */
  readonly registries: { readonly source: RegistryApi; readonly target: RegistryApi } | null;
  readonly report: MirrorReporter;
  readonly clock: Clock;
  /** Limits repeated warnings. Messages must be constants; what differs goes into the fields. */
  readonly logger: Logger;
  /** Aborted when the process stops. */
  readonly signal: AbortSignal;
}

/** Work that the process repeats until it stops. Tasks run concurrently, and a failed step is logged and retried. */
export interface MirrorTask {
  /** Completes "… failed" in the log, such as "copying group offsets". */
  readonly name: string;
  /** The pause after each step. */
  readonly periodMs: number;
  step(): Promise<void>;
}
