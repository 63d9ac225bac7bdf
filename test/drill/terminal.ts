import { execFile } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import path from "node:path";
import type { Address } from "#ports/network.ts";
import type { Site } from "./site.ts";

const STEP_MS = 5;
const TIMEOUT_MS = 120_000;
const FUNCTION = 'tidemark() { "$NODE" --import "$REDIRECT" "$MAIN" "$@"; }';
const PATHS = {
  NODE: process.execPath,
  REDIRECT: path.join(import.meta.dirname, "redirect.ts"),
  MAIN: path.join(import.meta.dirname, "../../cli/main.ts"),
};

/**
 * Runs a shell command in which `tidemark` is the real command, and `$BOOTSTRAP` is a simulated broker. Simulated time
 * passes while the command has a connection.
 */
export async function runInTerminal(
  site: Site,
  command: string,
  { cwd }: { cwd: string },
): Promise<{ isAccepted: boolean; output: string }> {
  const sockets = new Set<Socket>();
  const addresses = [...site.brokers.values()].map(({ kafka }) => kafka);
  const servers = addresses.map((address) =>
    createServer((socket) => {
      sockets.add(socket.on("close", () => sockets.delete(socket)));
      forward(site, socket, address);
    }).listen(0, "127.0.0.1"),
  );
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = addresses.map(({ host }, index) => [host, (servers[index]!.address() as AddressInfo).port]);
  const env = {
    ...process.env,
    ...PATHS,
    DRILL_PORTS: JSON.stringify(Object.fromEntries(ports)),
    BOOTSTRAP: `${addresses[0]!.host}:${addresses[0]!.port}`,
  };
  const steps = setInterval(() => {
    if (sockets.size > 0) site.wait(new Promise<void>((resolve) => site.clock.after(STEP_MS, resolve)));
  }, STEP_MS);
  return await new Promise((resolve) => {
    execFile("sh", ["-c", `${FUNCTION}; ${command}`], { cwd, env, timeout: TIMEOUT_MS }, (error, out, err) => {
      clearInterval(steps);
      for (const server of servers) server.close();
      for (const socket of sockets) socket.destroy();
      resolve({ isAccepted: error === null, output: `${out}${err}` });
    });
  });
}

function forward(site: Site, socket: Socket, address: Address): void {
  socket.on("error", () => socket.destroy());
  const stream = site.wait(site.network.connect(site.client, address, { timeoutMs: 10_000 }));
  if (!stream) return void socket.destroy();
  stream.onData = (chunk) => void socket.write(Buffer.from(chunk));
  stream.onClose = () => void socket.destroy();
  socket.on("data", (chunk: Buffer) => stream.write(chunk));
  socket.on("close", () => stream.destroy());
}
