import type { Subject } from "../../harness/clients/access.ts";
import type { Cluster } from "../../harness/clients/cluster.ts";
import type { Command } from "../../harness/program.ts";

export const ADMIN: Subject = { name: "admin", login: "SCRAM-SHA-512", rights: "all" };

/** What each part gets. Nothing is started yet. */
export interface Setup {
  /** Starts a Kafka server. */
  readonly kafka: Command;
  readonly directory: string;
  readonly cluster: Cluster;
}

export interface Move extends Setup {
  /** Starts the application. */
  readonly application: Command;
}
