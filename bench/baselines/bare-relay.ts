import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { BATCH_BYTES, IN_FLIGHT, listen, type Part } from "./bare-relay-process.ts";
import { loopbackCertificate } from "../systems/loopback-certificate.ts";
import { cpuSeconds, nowMs, sleep } from "../measurement/machine.ts";
import { endsWithBench } from "../systems/system.ts";

const PROGRAM = new URL("bare-relay-process.ts", import.meta.url);

/** Sends about a batch each millisecond, as the Java producer does here. @returns megabytes that were acknowledged. */
async function produce(leader: Socket, windowMs: number): Promise<number> {
  const batch = Buffer.alloc(BATCH_BYTES);
  let [sent, acknowledged] = [0, 0];
  const count = (acks: Buffer): number => (acknowledged += acks.length);
  leader.on("data", count);
  for (const startMs = nowMs(); nowMs() - startMs < windowMs; await sleep(1)) {
    if (sent - acknowledged === IN_FLIGHT) continue;
    leader.write(batch);
    sent++;
  }
  while (acknowledged < sent) await once(leader, "data", { signal: AbortSignal.timeout(10_000) });
  leader.off("data", count);
  return (acknowledged * BATCH_BYTES) / 1e6;
}

/**
 * Runs three processes of Node that only pass batches on and acknowledge them: no protocol, no checksum, no file.
 * @returns milliseconds of their processor time for each megabyte, after a warm-up of the same length.
 */
export async function bareRelayCost({ hasTls, windowMs }: { hasTls: boolean; windowMs: number }): Promise<number> {
  const secrets = hasTls ? loopbackCertificate("relay") : null;
  const children: ChildProcess[] = [];
  const start = (part: Part): ChildProcess => {
    const child = fork(PROGRAM, { execArgv: [] });
    endsWithBench(child);
    children.push(child);
    child.send(part);
    return child;
  };
  const connected = Promise.withResolvers<Socket>();
  const { server, port } = await listen(secrets, connected.resolve);
  try {
    const [leaderPort] = await once(start({ role: "leader", port, secrets }), "message");
    for (let count = 0; count < 2; count++) start({ role: "follower", port: leaderPort as number, secrets });
    const leader = await connected.promise;
    const pids = children.map(({ pid }) => pid!);
    await produce(leader, windowMs);
    const before = cpuSeconds(pids);
    const megabytes = await produce(leader, windowMs);
    return ((cpuSeconds(pids) - before) * 1000) / megabytes;
  } finally {
    for (const child of children) child.kill();
    server.close();
  }
}
