import { Duplex, PassThrough } from "node:stream";
// The library's index loads a class for each Kubernetes resource, which takes 50 MB of memory.
import type { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import { WebSocketHandler } from "@kubernetes/client-node/dist/web-socket-handler.js";
import { nodeClock } from "#adapters/node-clock.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";

export interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

/** Channels of a forwarded port in its WebSocket. */
const [DATA, ERRORS] = [0, 1];
const PORT_BYTES = 2;
/** The container runtime reads each message into memory, and rejects one above 32 MiB. */
const MESSAGE_BYTES_MAX = 256 * 1024;
/** A load balancer in front of the API server drops idle connections, often after a minute. */
export const PING_INTERVAL_MS = 20_000;

/** The methods that a tunnel needs of the client library's WebSocket. */
interface WebSocket {
  onclose: (() => void) | null;
  send(message: Buffer, onSent?: () => void): void;
  ping(): void;
  pause(): void;
  resume(): void;
  close(): void;
  terminate(): void;
}

/**
 * One connection to a port of a pod through the API server, with backpressure in both directions. A failure ends the
 * stream and sets `fault`: an error event would discard the bytes that arrived before the failure.
 */
export class PodTunnel extends Duplex {
  readonly #to: PodPort;
  readonly #startedChannels = new Set<number>();
  #webSocket: WebSocket | null = null;
  #pings: Timer | null = null;
  /** The error that the pod's node reported, such as a refused connection. */
  fault: string | null = null;

  private constructor(to: PodPort) {
    super();
    this.#to = to;
  }

  /** @throws TidemarkError REFUSED if the API server denies the user, as it will for every pod; PEER_UNREACHABLE */
  static async open(config: KubeConfig, to: PodPort, clock: Clock = nodeClock): Promise<PodTunnel> {
    const tunnel = new PodTunnel(to);
    // The library closes these streams at the server's request. They default to those of this process.
    const inert = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
    const path = `/api/v1/namespaces/${to.namespace}/pods/${to.pod}/portforward?ports=${to.port}`;
    try {
      const handler = new WebSocketHandler(config, undefined, inert);
      const opened: unknown = await handler.connect(path, null, (channel, bytes) => tunnel.#receive(channel, bytes));
      tunnel.#webSocket = opened as WebSocket;
    } catch (error) {
      throw failureOf(error, to);
    }
    tunnel.#pings = every(clock, PING_INTERVAL_MS, () => tunnel.#webSocket?.ping());
    tunnel.#webSocket.onclose = () => {
      tunnel.#pings?.cancel();
      tunnel.push(null);
    };
    return tunnel;
  }

  /** @returns whether the WebSocket stays open. */
  #receive(channel: number, bytes: Buffer): boolean {
    if (channel > ERRORS || this.fault !== null) return false;
    // Each channel starts with the port number.
    const payload = this.#startedChannels.has(channel) ? bytes : bytes.subarray(PORT_BYTES);
    this.#startedChannels.add(channel);
    if (payload.length === 0) return true;
    if (channel === DATA) {
      if (!this.push(payload)) this.#webSocket?.pause();
      return true;
    }
    this.fault = `pod ${this.#to.namespace}/${this.#to.pod}: ${payload.toString().split("\n", 1)[0]}`;
    this.push(null);
    return false;
  }

  override _read(): void {
    this.#webSocket?.resume();
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: () => void): void {
    const message = Buffer.concat([Buffer.of(DATA), chunk.subarray(0, MESSAGE_BYTES_MAX)]);
    const rest = chunk.subarray(MESSAGE_BYTES_MAX);
    this.#webSocket?.send(message, () => (rest.length === 0 ? done() : this._write(rest, encoding, done)));
  }

  override _final(done: () => void): void {
    this.#webSocket?.close();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#pings?.cancel();
    this.#webSocket?.terminate();
    done(error);
  }
}

/** The library reports the HTTP status of a rejected tunnel only in its error message. */
function failureOf(error: unknown, { namespace, pod }: PodPort): TidemarkError {
  const text = (error as { message?: unknown } | null)?.message;
  const message = typeof text === "string" && text !== "" ? text.split("\n", 1)[0]! : "no reason given";
  const status = /^Unexpected server response: (\d+)/.exec(message)?.[1];
  if (status === "403") {
    const denial = `the kubeconfig's user may not get and create pods/portforward in namespace ${namespace}`;
    return new TidemarkError("REFUSED", `${denial} (forbidden)`);
  }
  if (status === "401") {
    return new TidemarkError("REFUSED", "the API server rejected the kubeconfig's credentials (unauthorized)");
  }
  // The plugin runs again when its token expires. The message quotes its output, which may be a token.
  if (Error.isError(error) && error.name === "SyntaxError") {
    return new TidemarkError("REFUSED", "the kubeconfig's exec credential plugin did not print valid JSON");
  }
  const reason = status === "404" ? `there is no pod ${namespace}/${pod}` : `pod ${namespace}/${pod}: ${message}`;
  return new TidemarkError("PEER_UNREACHABLE", reason);
}
