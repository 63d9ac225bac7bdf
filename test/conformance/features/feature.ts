import type { Logins } from "../../harness/clients/access.ts";
import type { Cluster } from "../../harness/clients/cluster.ts";
import type { Driver } from "../../harness/clients/driver.ts";
import type { Command } from "../../harness/program.ts";

/** An installed client, with the features that it lacks. */
export interface Peer {
  readonly name: string;
  readonly command: Command;
  readonly lacks: Readonly<Record<string, string>>;
}

/** What a cell works with: a topic of its own name, and a group of the same. */
export interface Bench {
  readonly cluster: Cluster;
  readonly driver: Driver;
  /** How the client's program is started: for what a driver has no verb for. */
  readonly command: Command;
  readonly topic: string;
  /** Null where nobody has to log in. */
  readonly logins: Logins | null;
  readonly client: Peer;
  /** The selected clients that are tested for the same features, including this one. */
  peers(): Promise<readonly Peer[]>;
}

/** A thing that is asked of every client. `run` throws what is wrong. */
export interface Feature {
  readonly name: string;
  /** What is done and what must hold, for docs/reference/compatibility.md. */
  readonly what: string;
  run(bench: Bench): Promise<void>;
}

/** `PREFIX-0`, `PREFIX-1`, …: `count` of them. */
export const valuesOf = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, n) => `${prefix}-${n}`);
