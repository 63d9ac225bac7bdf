import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import type { Secrets } from "../systems/loopback-certificate.ts";

/*
 * One process of the bare relay (bare-relay.ts). Whoever receives batches has dialled, because only such a socket
 * reads into a buffer of its own choice (docs/adr/0012). One byte acknowledges one batch.
 */

export const BATCH_BYTES = 128 * 1024;
export const IN_FLIGHT = 5;
const HOST = "127.0.0.1";
const CIPHER = { ciphers: "TLS_AES_128_GCM_SHA256" };
const ACK = Buffer.alloc(1);

export interface Part {
  readonly role: "leader" | "follower";
  /** Where its batches come from. */
  readonly port: number;
  /** Null without TLS. */
  readonly secrets: Secrets | null;
}

/** The end of a run resets the connections. */
const prepared = (socket: Socket): Socket => socket.setNoDelay(true).on("error", () => {});

export async function listen(
  secrets: Secrets | null,
  accept: (socket: Socket) => void,
): Promise<{ server: Server; port: number }> {
  const onSocket = (socket: Socket): void => accept(prepared(socket));
  const server = secrets === null ? createServer(onSocket) : createTlsServer({ ...secrets, ...CIPHER }, onSocket);
  await once(server.listen(0, HOST), "listening");
  return { server, port: (server.address() as AddressInfo).port };
}

/** Gathers each batch in one piece, in memory that is used again, as a broker has to before it can check it. */
function receive({ port, secrets }: Part, onBatch: (batch: Buffer) => void): Socket {
  const buffer = Buffer.allocUnsafeSlow(2 * BATCH_BYTES);
  const batches = Array.from({ length: IN_FLIGHT }, () => Buffer.allocUnsafeSlow(BATCH_BYTES));
  let [count, filled] = [0, 0];
  const callback = (bytes: number): boolean => {
    for (let at = 0; at < bytes; ) {
      const batch = batches[count % IN_FLIGHT]!;
      const taken = buffer.copy(batch, filled, at, bytes);
      at += taken;
      filled = (filled + taken) % BATCH_BYTES;
      if (filled > 0) continue;
      count++;
      onBatch(batch);
    }
    return true;
  };
  const options = { host: HOST, port, onread: { buffer, callback } };
  return prepared(secrets === null ? connect(options) : connectTls({ ...options, ca: secrets.ca, ...CIPHER }));
}

function follow(part: Part): void {
  const leader = receive(part, () => leader.write(ACK));
}

async function lead(part: Part): Promise<void> {
  const followers: { readonly socket: Socket; acks: number }[] = [];
  const begin = (): void => {
    const client = receive(part, (batch) => {
      for (const { socket } of followers) socket.write(batch);
    });
    let committed = 0;
    for (const follower of followers) {
      follower.socket.on("data", (acks: Buffer) => {
        follower.acks += acks.length;
        for (; followers.every((one) => one.acks > committed); committed++) client.write(ACK);
      });
    }
  };
  const { port } = await listen(part.secrets, (socket) => {
    if (followers.push({ socket, acks: 0 }) === 2) begin();
  });
  process.send?.(port);
}

if (import.meta.main) {
  const [part] = (await once(process, "message")) as [Part];
  if (part.role === "leader") await lead(part);
  else follow(part);
}
