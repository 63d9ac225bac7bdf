import { connect, type Socket } from "node:net";
import type { ScramMechanism } from "#contract/users.ts";
import { ScramClient } from "../../../broker/security/testing/scram-client.ts";
import type { Api } from "#protocol/api.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { decodeResponse, encodeRequest } from "#protocol/frame.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";

const ANSWER_MS_MAX = 10_000;
const CLIENT_ID = "raw";

/** What a server does with a request: the answer as it came, or the end of the connection. */
export type Answered<T> = T | "closed" | "silent";

/** A connection on which the very same requests are sent to Kafka and to Tidemark. */
export class RawClient {
  readonly #socket: Socket;
  #received: Buffer = Buffer.alloc(0);
  #isClosed = false;
  #wake: () => void = () => {};
  #nextId = 1;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#wake();
    });
    socket.on("error", () => {});
    socket.on("close", () => {
      this.#isClosed = true;
      this.#wake();
    });
  }

  static async to(bootstrap: string): Promise<RawClient> {
    const [host, port] = bootstrap.split(":") as [string, string];
    const socket = connect(Number(port), host);
    await new Promise<void>((resolve, reject) => socket.once("connect", resolve).once("error", reject));
    return new RawClient(socket);
  }

  async ask<Q extends Shape, S extends Shape>(
    api: Api<Q, S>,
    version: number,
    body: Draft<Q>,
  ): Promise<Answered<Infer<S>>> {
    const correlationId = this.#nextId++;
    this.send(Buffer.concat(encodeRequest(api, { version, correlationId, clientId: CLIENT_ID }, body)));
    const frame = await this.frame();
    return typeof frame === "string" ? frame : decodeResponse(api, version, frame).body;
  }

  send(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** The next frame, without its size. */
  async frame(): Promise<Answered<Buffer>> {
    const endMs = Date.now() + ANSWER_MS_MAX;
    for (;;) {
      const size = this.#received.length < 4 ? Number.POSITIVE_INFINITY : this.#received.readInt32BE(0);
      if (this.#received.length >= 4 + size) {
        const frame = this.#received.subarray(4, 4 + size);
        this.#received = this.#received.subarray(4 + size);
        return frame;
      }
      if (this.#isClosed) return "closed";
      if (Date.now() >= endMs) return "silent";
      await Promise.race([
        new Promise<void>((resolve) => {
          this.#wake = resolve;
        }),
        new Promise((resolve) => setTimeout(resolve, endMs - Date.now())),
      ]);
    }
  }

  /** Whether the server ends the connection within a moment. */
  async ends(): Promise<boolean> {
    const endMs = Date.now() + 1500;
    while (!this.#isClosed && Date.now() < endMs) await new Promise((resolve) => setTimeout(resolve, 20));
    return this.#isClosed;
  }

  /** Logs in by SCRAM; the last answer's error code. */
  async logIn(user: string, password: string, mechanism: ScramMechanism = "SCRAM-SHA-256"): Promise<Answered<number>> {
    const shaken = await this.ask(saslHandshake, 1, { mechanism });
    if (typeof shaken === "string" || shaken.errorCode !== 0)
      return typeof shaken === "string" ? shaken : shaken.errorCode;
    const scram = new ScramClient(mechanism, { user, password });
    const first = await this.ask(saslAuthenticate, 2, { authBytes: Buffer.from(scram.first) });
    if (typeof first === "string" || first.errorCode !== 0) return typeof first === "string" ? first : first.errorCode;
    const proof = scram.final(Buffer.from(first.authBytes).toString());
    const last = await this.ask(saslAuthenticate, 2, { authBytes: Buffer.from(proof) });
    return typeof last === "string" ? last : last.errorCode;
  }

  close(): void {
    this.#socket.destroy();
  }
}
