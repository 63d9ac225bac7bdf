import { connect, type Socket } from "node:net";
import { FrameCutter } from "#protocol/frames.ts";
import { correlationIdOf, SIZE_BYTES } from "#protocol/frame.ts";
import { Writer } from "#protocol/writer.ts";

const CORRELATION_BYTES = 4;
const NO_TAGS = 0;
const ANSWER_BYTES_MAX = 128 * 1024 * 1024;

interface Waiting {
  resolve(answer: Uint8Array): void;
  reject(error: Error): void;
}

/**
 * One connection to one broker, for probes that must not wait as a client library waits: no retries, no back-off.
 * Requests may be in flight together; each promise rejects when the connection ends.
 */
export class Connection {
  private readonly socket: Socket;
  private readonly waiting = new Map<number, Waiting>();
  private readonly frames = new FrameCutter(ANSWER_BYTES_MAX);
  private correlation = 0;
  isOpen = true;

  /** @param open  left out: a plain connection. */
  constructor(address: { host: string; port: number }, open = (): Socket => connect(address.port, address.host)) {
    this.socket = open();
    this.socket.setNoDelay(true);
    this.socket.on("data", (chunk: Buffer) => this.receive(chunk));
    this.socket.on("error", () => this.socket.destroy());
    this.socket.on("close", () => this.end());
  }

  /** Sends a body; answers the one that comes back. `hasTags`: the headers of this version have tagged fields. */
  async request(asked: { apiKey: number; version: number; hasTags: boolean; body: Buffer }): Promise<Uint8Array> {
    const { apiKey, version, hasTags, body } = asked;
    if (!this.isOpen) throw new Error("the connection is closed");
    const correlation = ++this.correlation;
    const header = new Writer();
    header.int32(0);
    header.int16(apiKey);
    header.int16(version);
    header.int32(correlation);
    header.nullableString("bench");
    if (hasTags) header.int8(NO_TAGS);
    header.patchInt32(0, header.sizeBytes - SIZE_BYTES + body.length);
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    this.waiting.set(correlation, { resolve, reject });
    this.socket.write(Buffer.concat([...header.chunks(), body]));
    const answer = await promise;
    // Neither system puts tagged fields into the header of an answer: their number, zero, is all there is.
    return hasTags ? answer.subarray(1) : answer;
  }

  get inFlight(): number {
    return this.waiting.size;
  }

  close(): void {
    this.socket.destroy();
  }

  private end(): void {
    this.isOpen = false;
    for (const { reject } of this.waiting.values()) reject(new Error("the connection is closed"));
    this.waiting.clear();
  }

  private receive(chunk: Buffer): void {
    this.frames.push(chunk);
    for (let frame = this.frames.next(); frame !== null; frame = this.frames.next()) {
      const correlation = correlationIdOf(frame);
      this.waiting.get(correlation)?.resolve(frame.subarray(CORRELATION_BYTES));
      this.waiting.delete(correlation);
    }
  }
}
