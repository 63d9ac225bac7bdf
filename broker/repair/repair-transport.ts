import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { Semaphore } from "#base/semaphore.ts";
import { REPAIR_PATH } from "#contract/internal-routes.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import type { Supply } from "../storage/repair/supply.ts";
import { MessageStream } from "./message-stream.ts";
import {
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  type RepairFetch,
  REQUEST_BYTES_MAX,
  RESPONSE_BYTES_MAX,
} from "./messages.ts";

const CONNECT_MS_MAX = 2000;
/** The other broker may have to search a long gap for the next intact batch. */
const EXCHANGE_MS_MAX = 20_000;
/** Responses that this broker reads or sends at a time. */
const RESPONSES_MAX = 4;
/** Requests in progress, waiting ones included. */
const REQUESTS_MAX = 256;

/** Sends and serves the requests of repair. */
export class RepairTransport {
  readonly #ports: { clock: Clock; network: Network };
  readonly #supply: (fetch: RepairFetch) => Promise<Supply | null>;
  readonly #streams = new Set<MessageStream>();
  readonly #responses = new Semaphore(RESPONSES_MAX);
  #requests = 0;
  #isStopped = false;

  /** `supply` resolves to null if this broker cannot tell what it has. */
  constructor(ports: { clock: Clock; network: Network }, supply: (fetch: RepairFetch) => Promise<Supply | null>) {
    this.#ports = ports;
    this.#supply = supply;
  }

  /** Null if the broker is unreachable or sends no valid response in time. */
  async fetch(address: Address, fetch: RepairFetch): Promise<Supply | null> {
    if (this.#isStopped) return null;
    const result = await this.#ports.network.exchange(address, REPAIR_PATH, { timeoutMs: CONNECT_MS_MAX });
    if (result.kind !== "accepted") return null;
    const stream = this.#open(result.stream, RESPONSE_BYTES_MAX);
    stream.send(encodeRequest(fetch));
    const response = await stream.received;
    stream.destroy();
    return response === null ? null : decodeResponse(response);
  }

  /** Rejects only because of a bug. */
  async serve(accepted: ByteStream): Promise<void> {
    const stream = this.#open(accepted, REQUEST_BYTES_MAX);
    try {
      const message = ++this.#requests > REQUESTS_MAX ? null : await stream.received;
      const fetch = message === null ? null : decodeRequest(message);
      if (fetch !== null) await this.#responses.pass(() => this.#respond(stream, fetch));
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
    } finally {
      this.#requests--;
      stream.destroy();
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const stream of this.#streams) stream.destroy();
  }

  async #respond(stream: MessageStream, fetch: RepairFetch): Promise<void> {
    const supply = stream.isClosed ? null : await this.#supply(fetch);
    if (supply === null) return;
    stream.send(encodeResponse(supply));
    // The response occupies memory until the other broker has received it and closes the stream.
    await stream.closed;
  }

  #open(bytes: ByteStream, bytesMax: number): MessageStream {
    const stream = new MessageStream(bytes, this.#ports.clock, { bytesMax, timeoutMs: EXCHANGE_MS_MAX });
    this.#streams.add(stream);
    void stream.closed.then(() => this.#streams.delete(stream));
    if (this.#isStopped) stream.destroy();
    return stream;
  }
}
