import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import type { Islands } from "../../harness/systems/islands.ts";
import type { Member } from "../member.ts";
import { type DiskDelays, hasDelayedCalls, setDelays } from "./slow-disk.ts";
import { type Cluster, NODES, VICTIM } from "./systems.ts";

/** The number of a namespace, or the trial's own namespace, in which the clients run. */
type Host = number | "clients";

/** Degrades the brokers of one node until `heal` is called. */
export class Injector {
  readonly victims: readonly number[];
  readonly peers: readonly number[];
  readonly controller: number;
  readonly #members: readonly Member[];
  readonly #islands: Islands;
  readonly #filteredHosts = new Set<Host>();
  readonly #slowDisks = new Set<string>();
  #isHealed = false;

  constructor({ brokers }: Cluster, islands: Islands) {
    const ids = brokers.map(({ id }) => id);
    this.victims = ids.filter((id) => id % NODES === VICTIM);
    this.peers = ids.filter((id) => id % NODES !== VICTIM);
    this.controller = ids.length;
    this.#members = brokers.map(({ member }) => member);
    this.#islands = islands;
  }

  delayDisks(delays: DiskDelays, brokers: readonly number[] = this.victims): void {
    for (const id of brokers) {
      const { directory } = this.#members[id]!.options;
      this.#slowDisks.add(directory);
      setDelays(directory, delays);
    }
  }

  /** Drops the packets that match an nftables expression. The receiver filters, so that the sender gets no error. */
  drop({ from, to }: Record<"from" | "to", readonly Host[]>, match = ""): void {
    const sources = from.map((host) => (host === "clients" ? this.#islands.hostAddress : this.#islands.address(host)));
    const chain = `type filter hook input priority 0; ip saddr { ${sources.join()} } ${match} drop;`;
    for (const host of to) {
      this.#filteredHosts.add(host);
      this.#nft(host, `table ip degraded { chain input { ${chain} }; }`);
    }
  }

  /** Drops packets in both directions between the victims and `others`. */
  cut(others: readonly Host[], match = ""): void {
    this.drop({ from: this.victims, to: others }, match);
    this.drop({ from: others, to: this.victims }, match);
  }

  async pause({ forMs, everyMs }: Record<"forMs" | "everyMs", number>): Promise<void> {
    while (!this.#isHealed) {
      this.#signal("SIGSTOP");
      await sleep(forMs);
      this.#signal("SIGCONT");
      await sleep(everyMs - forMs);
    }
  }

  heal(): void {
    this.#isHealed = true;
    this.#signal("SIGCONT");
    for (const host of this.#filteredHosts) this.#nft(host, "delete table ip degraded");
    for (const directory of this.#slowDisks) {
      assert.ok(hasDelayedCalls(directory), `no call was delayed in ${directory}, so the fault was not tested`);
      setDelays(directory, { writeMs: 0, syncMs: 0 });
    }
  }

  #signal(signal: NodeJS.Signals): void {
    for (const id of this.victims) process.kill(this.#members[id]!.pid!, signal);
  }

  #nft(host: Host, script: string): void {
    const [file, args] = host === "clients" ? ["nft", [script]] : this.#islands.command(host, "nft", [script]);
    execFileSync(file, args);
  }
}
