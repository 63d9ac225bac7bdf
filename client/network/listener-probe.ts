import { connect, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import type { ClientSecurity } from "../security.ts";
import type { Address } from "./dial.ts";
import { expiryOf, tlsFailure } from "./tls-failure.ts";

/*
 * Requests the API versions of a listener before the client connects, to tell apart the reasons for which a listener
 * closes a connection. No probe sends a password or a token.
 */

type ProbeResult =
  /** It responds, or it is down, which the client finds out itself. */
  | { readonly kind: "responds" | "unknown" }
  /** It accepts connections and does not respond. */
  | { readonly kind: "silent" }
  /** No retry will succeed with these settings. */
  | { readonly kind: "unusable"; readonly cause: string };

const CORRELATION_ID = 0x7469_6465;
/** Far more than the responses to these requests, also with hundreds of brokers. */
const RESPONSE_BYTES_MAX = 1024 * 1024;
const UNSUPPORTED_SASL_MECHANISM = 33;

function request(key: number, version: number, body: readonly number[]): Buffer {
  // The header ends with a null client id.
  const frame = Buffer.concat([Buffer.alloc(12), Buffer.from([0xff, 0xff, ...body])]);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt16BE(key, 4);
  frame.writeInt16BE(version, 6);
  frame.writeInt32BE(CORRELATION_ID, 8);
  return frame;
}

const API_VERSIONS = request(18, 0, []);
/** Of no topic. A listener with SASL closes the connection instead of responding. */
const METADATA = request(3, 4, [0, 0, 0, 0, 0]);
/** For the mechanism "": a listener with SASL rejects it as unsupported, and one without SASL as out of place. */
const SASL_HANDSHAKE = request(17, 1, [0, 0]);

interface Exchange {
  /** Bodies of the responses that arrived. */
  readonly responses: readonly Buffer[];
  readonly end: "done" | "timeout" | "closed" | "notKafka";
  readonly isConnected: boolean;
  readonly isSecured: boolean;
  readonly error: NodeJS.ErrnoException | null;
}

interface Target {
  readonly address: Address;
  readonly tls: ConnectionOptions | undefined;
  readonly timeoutMs: number;
}

/** The name for SNI, which Java's clients send too. An IP address is not allowed there (RFC 6066, 3). */
export const serverNameOf = (host: string): string | undefined => (isIP(host) === 0 ? host : undefined);

/** Sends each request after the response to the one before, on a connection of its own. Never rejects. */
function exchange({ address: { host, port }, tls, timeoutMs }: Target, requests: readonly Buffer[]): Promise<Exchange> {
  const { promise, resolve } = Promise.withResolvers<Exchange>();
  const responses: Buffer[] = [];
  const state = { isConnected: false, isSecured: false };
  let received = Buffer.alloc(0);
  const socket: Socket =
    tls === undefined ? connect({ host, port }) : connectTls({ ...tls, host, port, servername: serverNameOf(host) });
  const settle = (end: Exchange["end"], error: Error | null = null): void => {
    clearTimeout(timer);
    socket.destroy();
    resolve({ ...state, responses, end, error });
  };
  const timer = setTimeout(() => settle("timeout"), timeoutMs);
  const sendNext = (): void => {
    const next = requests[responses.length];
    if (next === undefined) settle("done");
    else socket.write(next);
  };
  socket.once("connect", () => (state.isConnected = true));
  socket.once("secureConnect", () => (state.isSecured = true));
  socket.once(tls === undefined ? "connect" : "secureConnect", sendNext);
  socket.on("data", (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (received.length < 8) return;
    const sizeBytes = received.readUInt32BE(0);
    if (sizeBytes > RESPONSE_BYTES_MAX || received.readInt32BE(4) !== CORRELATION_ID) return settle("notKafka");
    if (received.length < 4 + sizeBytes) return;
    responses.push(received.subarray(8));
    received = Buffer.alloc(0);
    sendNext();
  });
  socket.on("error", (error) => settle("closed", error));
  socket.once("close", () => settle("closed"));
  return promise;
}

const USE_CONFIG = "pass a file with --command-config that sets";

/** Why a listener gave no first response, if that is permanent. A broker that stops closes connections too. */
async function transportFailure(target: Target, first: Exchange): Promise<string | null> {
  const { tls } = target;
  if (tls === undefined) {
    // Only to learn whether the port speaks TLS: nothing is sent over this connection.
    const { isSecured, error } = await exchange({ ...target, tls: { rejectUnauthorized: false } }, []);
    const speaksTls = isSecured || /ALERT/.test(error?.code ?? "");
    if (speaksTls) return `the listener requires TLS; ${USE_CONFIG} security.protocol to SSL or SASL_SSL`;
  } else {
    const named = first.error === null ? null : tlsFailure(first.error, tls);
    if (named !== null) return named;
    // Brokers of version 0.1.0 close the connection without an alert.
    const expiry = first.isSecured && first.end === "closed" ? expiryOf(tls) : null;
    if (expiry !== null) return expiry;
    const plain = first.isSecured ? null : await exchange({ ...target, tls: undefined }, [API_VERSIONS]);
    if (plain?.end === "done") {
      return "the listener does not use TLS; set security.protocol to PLAINTEXT or SASL_PLAINTEXT, or use another port";
    }
  }
  return first.end === "notKafka"
    ? "the port does not speak the Kafka protocol; use the port of a Kafka listener"
    : null;
}

async function requiresSasl(target: Target): Promise<boolean> {
  const [response] = (await exchange(target, [SASL_HANDSHAKE])).responses;
  return response !== undefined && response.length >= 2 && response.readInt16BE(0) === UNSUPPORTED_SASL_MECHANISM;
}

/**
 * @param isFirst  no broker has responded yet: also finds out whether the listener demands SASL of a client without it.
 * Never rejects.
 */
export async function probeListener(
  address: Address,
  { security: { tls, sasl }, timeoutMs, isFirst }: { security: ClientSecurity; timeoutMs: number; isFirst: boolean },
): Promise<ProbeResult> {
  const target = { address, tls, timeoutMs };
  const first = await exchange(target, isFirst && sasl === undefined ? [API_VERSIONS, METADATA] : [API_VERSIONS]);
  if (first.end === "done") return { kind: "responds" };
  if (!first.isConnected) return { kind: "unknown" };
  if (first.responses.length > 0) {
    if (first.end !== "closed" || !(await requiresSasl(target))) return { kind: "unknown" };
    const protocol = tls === undefined ? "SASL_PLAINTEXT" : "SASL_SSL";
    const settings = `security.protocol=${protocol}, sasl.mechanism and sasl.jaas.config`;
    return { kind: "unusable", cause: `the listener requires SASL authentication; ${USE_CONFIG} ${settings}` };
  }
  if (first.end === "timeout") return { kind: "silent" };
  const cause = await transportFailure(target, first);
  return cause === null ? { kind: "unknown" } : { kind: "unusable", cause };
}
