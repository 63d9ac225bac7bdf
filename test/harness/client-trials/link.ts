/* A network namespace whose loopback interface is slow for some ports. */
import { execFileSync, spawnSync } from "node:child_process";
import type { Command } from "../program.ts";
import { searchPath } from "../docker/namespaces.ts";

/** With Ethernet's MTU, socket buffers grow as on a real network. */
const SETUP = [
  "ip link set lo up mtu 1500",
  "tc qdisc add dev lo root handle 1: htb",
  ...["1:1", "1:2"].flatMap((direction) => [
    `tc class add dev lo parent 1: classid ${direction} htb rate 40mbit burst 64k cburst 64k quantum 1514`,
    `tc qdisc add dev lo parent ${direction} bfifo limit 500k`,
  ]),
];

/**
 * The kernel lets a fast connection queue more bytes than a slow one, which then starves. With single segments and one
 * limit for every socket, connections get equal shares even on a kernel without a fair qdisc.
 */
const EQUAL_SHARES = ["ip link set lo gso_max_segs 1", "echo 4096 >/proc/sys/net/ipv4/tcp_limit_output_bytes"];

const filtersOf = (port: number): string[] => [
  `tc filter add dev lo parent 1: protocol ip u32 match ip sport ${port} 0xffff flowid 1:1`,
  `tc filter add dev lo parent 1: protocol ip u32 match ip dport ${port} 0xffff flowid 1:2`,
];

const slowDownScript = (ports: readonly number[]): string => [...EQUAL_SHARES, ...ports.flatMap(filtersOf)].join("; ");

/** The program also gets a PID namespace, so that the kernel kills all its descendants when it exits. */
export function inNamespace(program: readonly string[], setup: readonly string[] = SETUP): Command {
  const user = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  const script = [...setup, 'exec "$@"'].join("; ");
  const args = [...user, "--net", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", script, "sh", ...program];
  return { file: "unshare", args, env: { PATH: searchPath } };
}

/** @throws Error with one line if this machine cannot create the link. */
export function requireLink(): void {
  const { file, args, env } = inNamespace(["sh", "-ec", slowDownScript([1])]);
  const { status, stderr, error } = spawnSync(file, args, { env, encoding: "utf8" });
  if (status === 0) return;
  const reason = error?.message ?? stderr.split("\n")[0];
  throw new Error(`the slow link needs Linux with unshare and tc, and root or user namespaces: ${reason}`);
}

/** Inside the namespace: routes the traffic of these ports over the link. */
export function slowDown(ports: readonly number[]): void {
  execFileSync("sh", ["-ec", slowDownScript(ports)]);
}
