import type { ReadPlanner } from "../base/slab-receiver.ts";
import type { Socket } from "node:net";
import { nodeClock } from "./node-clock.ts";
import { FEATURES_HEADER, featuresIn } from "../contract/features.ts";
import type { Address, ExchangeResult } from "../ports/network.ts";
import { intoOneBuffer } from "./receive-buffer.ts";
import { earlyFirst, socketStream } from "./socket-stream.ts";
import { type Credentials, isPlaintextPeerError } from "./tls/credentials.ts";
import { dial as openSocket } from "./tls/secure-dial.ts";

const HEAD_BYTES_MAX = 16 * 1024;
const HEAD_END = "\r\n\r\n";
const FEATURES_LINE = new RegExp(`\\r\\n${FEATURES_HEADER}: *([^\\r]*)`, "i");

/** "plaintext": the address was dialled with TLS, but its server does not speak TLS. */
export type DialResult = ExchangeResult | "plaintext";

/**
 * Dials an exchange. `head` is the upgrade request (RFC 9110, 7.8). The socket reads into the buffer that all sockets
 * share. By default Node allocates 64 KiB for each read, which costs a follower that receives hundreds of megabytes a
 * second a third of its time (docs/adr/0012).
 */
export function dialExchange(
  address: Address,
  head: string,
  options: { timeoutMs: number; credentials: Credentials | null },
): Promise<DialResult> {
  return new Promise((resolve) => {
    const dial = new Dial((result) => {
      timer.cancel();
      resolve(result);
    });
    const onread = intoOneBuffer((chunk) => {
      dial.receive(chunk);
      return dial.stream?.nextRead() ?? null;
    });
    const timer = nodeClock.after(options.timeoutMs, () => dial.fail(`no response in ${options.timeoutMs} ms`));
    const socket = openSocket(address, { credentials: options.credentials, onread }, () => socket.write(head));
    dial.socket = socket;
    socket.on("error", (error: NodeJS.ErrnoException) => dial.onError(error));
    socket.on("close", () => dial.onClose());
  });
}

class Dial {
  socket: Socket | null = null;
  stream: ReadPlanner | null = null;
  readonly #settle: (result: DialResult) => void;
  #isSettled = false;
  /** Receives the bytes that arrive after the exchange was accepted; null until then. */
  #deliver: ((chunk: Uint8Array) => void) | null = null;
  /** Bytes of the answer that are not used yet: first its head, then what follows the head. */
  #early: Buffer = Buffer.alloc(0);
  #answer: { status: number; bodyBytes: number } | null = null;

  constructor(settle: (result: DialResult) => void) {
    this.#settle = settle;
  }

  receive(chunk: Uint8Array): void {
    if (this.#deliver !== null) return this.#deliver(chunk);
    this.#early = Buffer.concat([this.#early, chunk]);
    if (this.#answer === null) this.#readHead();
    if (this.#answer !== null && this.#deliver === null) this.#readBody();
  }

  fail(reason: string): void {
    this.#end({ kind: "unreachable", reason });
  }

  onError({ code, message }: NodeJS.ErrnoException): void {
    if (isPlaintextPeerError(code)) this.#end("plaintext");
    else this.fail(message);
  }

  #end(result: DialResult): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.socket?.destroy();
    this.#settle(result);
  }

  /** The end of the connection also ends the body of an answer without a content-length. */
  onClose(): void {
    const answer = this.#answer;
    if (answer !== null && this.#deliver === null) this.#refuse(answer.status, this.#early.toString());
    else this.fail("the connection was closed");
  }

  #readHead(): void {
    const end = this.#early.indexOf(HEAD_END);
    if (end < 0) {
      if (this.#early.length > HEAD_BYTES_MAX) this.fail("the response is not valid HTTP");
      return;
    }
    const head = this.#early.toString("latin1", 0, end);
    const status = Number(/^HTTP\/1\.1 (\d{3})/.exec(head)?.[1] ?? 0);
    if (status === 0) return this.fail("the response is not valid HTTP");
    this.#early = this.#early.subarray(end + HEAD_END.length);
    const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
    this.#answer = { status, bodyBytes: length === undefined ? Number.POSITIVE_INFINITY : Number(length) };
    if (status === 101) this.#accept(featuresIn(FEATURES_LINE.exec(head)?.[1]));
  }

  #readBody(): void {
    const answer = this.#answer;
    if (answer === null || this.#isSettled) return;
    if (this.#early.length >= answer.bodyBytes || this.#early.length > HEAD_BYTES_MAX) {
      this.#refuse(answer.status, this.#early.toString());
    }
  }

  #refuse(status: number, text: string): void {
    this.#end({ kind: "refused", status, text });
  }

  #accept(features: ReadonlySet<string>): void {
    const { socket } = this;
    if (this.#isSettled || socket === null) return;
    this.#isSettled = true;
    const stream = socketStream(socket, features);
    this.stream = stream;
    // `earlyFirst` delivers in a later turn. By then the caller has its stream and has set the handlers.
    this.#deliver = earlyFirst(stream, this.#early);
    this.#settle({ kind: "accepted", stream });
  }
}
