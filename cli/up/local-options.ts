import type { BackupSettings } from "#contract/backup.ts";
import type { Resources } from "../../operator/resources/read.ts";
import type { ListenerFlags } from "./listener-plan.ts";
import type { RestoreChoice } from "./local-restore.ts";
import type { StoreChoice } from "./local-store.ts";

/** What `tidemark up` was asked for. */
export interface LocalOptions {
  /** Absolute path of the data directory; made when missing. */
  readonly folder: string;
  /** Null without files: one cluster of three brokers. */
  readonly resources: Resources | null;
  /** Reads the files again; null if they have not changed since the last call. @throws TidemarkError BAD_INPUT */
  readonly changedResources: () => Promise<Resources | null>;
  /** Overrides the files; null = as they say, or as before. */
  readonly brokers: number | null;
  /** `--scale-down` was given. */
  readonly mayScaleDown: boolean;
  /** First Kafka port; 0 = any free ones; null = as the files say, or as before, or 9092. */
  readonly port: number | null;
  /** First port of the HTTP API; 0 = any free ones; null = as the files say, or it is not served. */
  readonly httpPort: number | null;
  /** From `--schemas` or the files. It turns the HTTP API on. */
  readonly hasSchemaRegistry: boolean;
  readonly listeners: ListenerFlags;
  /** Null without the console, or if it picks a free port. */
  readonly consolePort: number | null;
  /** This is the main process of a container. */
  readonly isContainer: boolean;
  /** Broker configs that override the Cluster's. */
  readonly config: Readonly<Record<string, string>>;
  /** The broker configs that select the routes of the HTTP API. */
  readonly httpConfig: Readonly<Record<string, string>>;
  /** Whether brokers are started again when they die. The controller always is. */
  readonly restarts: boolean;
  /** Whether the processes end with this one, however it ends. Otherwise the next start adopts them. */
  readonly isTemporary: boolean;
  /** Go on although brokers were told more than the controller's folder knows. */
  readonly recovers: boolean;
  /** The command line of this start, with `--recover`. */
  readonly recoverCommand: string;
  /** `--secure` was given. */
  readonly isSecure: boolean;
  readonly store: StoreChoice;
  /** Null: no backup. */
  readonly backup: BackupSettings | null;
  readonly restore: RestoreChoice;
  /** The programs of the two kinds of process. */
  readonly programs: { readonly controller: string; readonly broker: string };
}
