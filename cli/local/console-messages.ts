/* What `tidemark up` and its console's process send each other. They use IPC, so that no secret reaches a file. */
import type { Address } from "#ports/network.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";

export interface ConsoleStart {
  /** The absolute path of the data directory. */
  readonly data: string;
  readonly clusterName: string;
  readonly brokers: readonly string[];
  readonly registry: RegistrySettings | null;
  /** Null: a loopback port, chosen by the fields below. */
  readonly listen: Address | null;
  /** Where browsers reach the console, if not at its bind address. */
  readonly publicUrl: string | null;
  /** The port of an earlier start, which is used if it is free. */
  readonly keptPort: number | null;
  /** Otherwise the first free port from here on is used. */
  readonly firstPort: number;
  /** Ports of the cluster's other processes, which may be down at the moment. */
  readonly reservedPorts: readonly number[];
}

export type ConsoleStarted = { readonly address: string; readonly port: number } | { readonly failure: string };
