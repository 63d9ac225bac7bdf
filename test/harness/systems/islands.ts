import { type ChildProcess, spawn, spawnSync } from "node:child_process";

/** Of the network that is meant for measuring (RFC 2544): nobody else has it. */
const addressOf = (net: number, member: number): string => `198.18.${net}.${member}`;
const HOST_MEMBER = 254;
/** A locally administered MAC address that no interface has. */
const UNUSED_MAC = "02:00:00:00:00:00";

/** One call of `ip`. @throws Error with what it said */
function ip(...args: string[]): void {
  const { status, stderr, error } = spawnSync("ip", args, { encoding: "utf8" });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`ip ${args.join(" ")}: ${stderr.trim()}`);
}

/**
 * Network namespaces of this process's own, joined by a switch in another: whatever runs on an island has an address of
 * its own, and can be cut off without a word: no packet comes or goes, and no connection is reset. This machine's own
 * network gets one more interface, as long as they are open.
 */
export class Islands {
  readonly #name = `tm${process.pid}`;
  readonly #net = process.pid % 256;
  readonly #count: number;
  readonly #onExit = (): void => this.close();
  #isOpen = true;
  #watchdog: ChildProcess | null = null;

  private constructor(count: number) {
    this.#count = count;
  }

  /** @throws Error where this process may not make them: that needs Linux, its `ip` command, and root */
  static open(count: number): Islands {
    const islands = new Islands(count);
    process.once("exit", islands.#onExit);
    try {
      islands.#startWatchdog();
      islands.#make();
    } catch (cause) {
      islands.close();
      throw new Error("network namespaces cannot be created on this machine", { cause });
    }
    return islands;
  }

  /** True where islands can be made. */
  static arePossible(): boolean {
    try {
      Islands.open(1).close();
      return true;
    } catch {
      return false;
    }
  }

  /** Of this machine, seen from the islands. */
  get hostAddress(): string {
    return addressOf(this.#net, HOST_MEMBER);
  }

  address(island: number): string {
    return addressOf(this.#net, island + 1);
  }

  /** How to run a program there. `ip netns exec` would change the mount ids too, which a broker takes for a remount. */
  command(island: number, program: string, args: readonly string[]): [string, string[]] {
    return ["nsenter", [`--net=/var/run/netns/${this.#island(island)}`, program, ...args]];
  }

  cut(island: number): void {
    ip("-n", this.#switch, "link", "set", `v${island}`, "nomaster");
  }

  heal(island: number): void {
    ip("-n", this.#switch, "link", "set", `v${island}`, "master", "br0");
  }

  /** Drops the packets from one island to another, in that direction only. Returns the function that restores them. */
  cutLink({ from, to }: { from: number; to: number }): () => void {
    const neighbour = (verb: string, ...args: string[]): void =>
      ip("-n", this.#island(from), "neigh", verb, this.address(to), "dev", "eth0", ...args);
    neighbour("replace", "lladdr", UNUSED_MAC, "nud", "permanent");
    return () => neighbour("del");
  }

  /** Removes them all; programs that still run there have no network any more. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    process.off("exit", this.#onExit);
    for (const args of this.#removals) spawnSync("ip", args);
    this.#watchdog?.kill("SIGKILL");
  }

  get #removals(): string[][] {
    const islands = Array.from({ length: this.#count }, (_, island) => ["netns", "del", this.#island(island)]);
    return [...islands, ["link", "del", this.#name], ["netns", "del", this.#switch]];
  }

  /** No handler runs after SIGKILL. The watchdog sees its input close then, and removes the namespaces. */
  #startWatchdog(): void {
    const script = ["read -r _", ...this.#removals.map((args) => `ip ${args.join(" ")}`)].join("; ");
    this.#watchdog = spawn("sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"], detached: true });
    this.#watchdog.on("error", () => {}).unref();
  }

  get #switch(): string {
    return `${this.#name}-switch`;
  }

  #island(island: number): string {
    return `${this.#name}-${island}`;
  }

  #make(): void {
    ip("netns", "add", this.#switch);
    ip("-n", this.#switch, "link", "add", "name", "br0", "type", "bridge");
    ip("-n", this.#switch, "link", "set", "br0", "up");
    for (let island = 0; island < this.#count; island++) this.#makeIsland(island);
    ip("link", "add", "name", this.#name, "type", "veth", "peer", "name", "host", "netns", this.#switch);
    ip("-n", this.#switch, "link", "set", "host", "master", "br0", "up");
    ip("addr", "add", `${this.hostAddress}/24`, "dev", this.#name);
    ip("link", "set", this.#name, "up");
  }

  #makeIsland(island: number): void {
    const name = this.#island(island);
    ip("netns", "add", name);
    ip("-n", this.#switch, "link", "add", "name", `v${island}`, "type", "veth", "peer", "name", "eth0", "netns", name);
    ip("-n", this.#switch, "link", "set", `v${island}`, "master", "br0", "up");
    ip("-n", name, "addr", "add", `${this.address(island)}/24`, "dev", "eth0");
    for (const link of ["eth0", "lo"]) ip("-n", name, "link", "set", link, "up");
  }
}
