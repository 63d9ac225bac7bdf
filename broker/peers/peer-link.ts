import type { ByteStream } from "#ports/network.ts";
import { FrameCutter, ownBytes } from "#protocol/frames.ts";
import type { Api } from "#protocol/api.ts";
import { correlationIdOf, decodeResponse, encodeRequest } from "#protocol/frame.ts";
import type { Asked } from "#protocol/question.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";

interface Sent {
  readonly correlationId: number;
  /** Decodes the answer and hands it over. Throws MalformedError. */
  readonly take: (frame: Uint8Array) => void;
  readonly lose: () => void;
}

/** Fetches between brokers ask for much less than this, and the largest record batch fits into it. */
const ANSWER_BYTES_MAX = 128 * 1024 * 1024;
const CLIENT_ID = "tidemark-http";

/** A connection on which this broker is a Kafka client of another broker. Answers come in the order of the requests. */
export class PeerLink {
  readonly #stream: ByteStream;
  readonly #frames = new FrameCutter(ANSWER_BYTES_MAX);
  readonly #onClosed: () => void;
  #sent: Sent[] = [];
  #nextId = 1;
  #isClosed = false;

  constructor(stream: ByteStream, onClosed: () => void) {
    this.#stream = stream;
    this.#onClosed = onClosed;
    stream.onData = (chunk) => this.#receive(chunk);
    stream.onClose = () => this.#close();
  }

  /** Number of requests that wait for their answers. */
  get openCount(): number {
    return this.#sent.length;
  }

  request<Q extends Shape, S extends Shape>(api: Api<Q, S>, version: number, body: Draft<Q>): Promise<Asked<Infer<S>>> {
    if (this.#isClosed) return Promise.resolve({ kind: "unsent" });
    const correlationId = this.#nextId++ & 0x7fff_ffff;
    return new Promise((resolve) => {
      this.#sent.push({
        correlationId,
        take: (frame) => resolve({ kind: "answered", body: decodeResponse(api, version, frame).body }),
        lose: () => resolve({ kind: "lost" }),
      });
      this.#stream.cork();
      for (const chunk of encodeRequest(api, { version, correlationId, clientId: CLIENT_ID }, body)) {
        this.#stream.write(chunk);
      }
      this.#stream.uncork();
    });
  }

  /** Returns a function that closes the connection, unless the requests that are open now have their responses. */
  abandonLater(): () => void {
    const newest = this.#sent.at(-1);
    return () => {
      if (newest !== undefined && this.#sent.includes(newest)) this.destroy();
    };
  }

  /** Closes the connection. Its open requests count as lost. */
  destroy(): void {
    this.#stream.destroy();
    this.#close();
  }

  #receive(chunk: Uint8Array): void {
    this.#frames.push(chunk);
    for (let frame = this.#frames.next(); frame !== null; frame = this.#frames.next()) {
      const sent = this.#sent.shift();
      // The caller reads the answer in a later turn, when the stream has used the chunk's memory again.
      const own = this.#frames.isView ? ownBytes(frame) : frame;
      if (sent === undefined || !answers(own, sent)) return this.destroy();
    }
    if (this.#frames.problem !== null) this.destroy();
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const open = this.#sent;
    this.#sent = [];
    for (const { lose } of open) lose();
    this.#onClosed();
  }
}

/** Hands a frame to the request that it answers. False when it is no answer to it: the connection is of no more use. */
function answers(frame: Uint8Array, sent: Sent): boolean {
  if (frame.length < 4 || correlationIdOf(frame) !== sent.correlationId) {
    sent.lose();
    return false;
  }
  try {
    sent.take(frame);
    return true;
  } catch {
    // A broker of another release may answer in a form that this one cannot read.
    sent.lose();
    return false;
  }
}
