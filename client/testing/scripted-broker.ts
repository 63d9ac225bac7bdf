import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { FrameCutter } from "#protocol/frames.ts";
import type { Api } from "#protocol/api.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { decodeRequest, encodeResponse, readRequestStart } from "#protocol/frame.ts";
import { Reader } from "#protocol/reader.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";
import type { RequestFields } from "../messages.ts";

interface Script {
  readonly name: string;
  readonly minVersion: number;
  readonly maxVersion: number;
  respond(frame: Uint8Array, socket: Socket): void;
}

/** A listener on the loopback interface that gives the responses which a real broker cannot be made to give. */
export class ScriptedBroker {
  /** Each request as `Name vN`, except ApiVersions. */
  readonly requests: string[] = [];
  readonly #scripts = new Map<number, Script>();
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => this.#serve(socket));

  static async started(): Promise<ScriptedBroker> {
    const broker = new ScriptedBroker();
    broker.on(apiVersions, () => ({
      errorCode: 0,
      apiKeys: [...broker.#scripts].map(([apiKey, script]) => ({ apiKey, ...script })),
    }));
    await once(broker.#server.listen(0, "127.0.0.1"), "listening");
    return broker;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Supports `api` up to `maxVersion`. If `respond` returns null, the request gets no response. */
  on<Q extends Shape, S extends Shape>(
    api: Api<Q, S>,
    respond: (request: Infer<Q>) => RequestFields<S> | null,
    maxVersion = api.versions.max,
  ): this {
    this.#scripts.set(api.key, {
      name: api.name,
      minVersion: api.versions.min,
      maxVersion,
      respond(frame, socket) {
        const { header, body } = decodeRequest(api, frame);
        const response = respond(body) as Draft<S> | null;
        const to = { version: header.apiVersion, correlationId: header.correlationId };
        if (response !== null) socket.write(Buffer.concat(encodeResponse(api, to, response)));
      },
    });
    return this;
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket.on("error", () => {}));
    const frames = new FrameCutter(4 * 1024 * 1024);
    socket.on("data", (chunk: Buffer) => {
      frames.push(chunk);
      for (let frame = frames.next(); frame !== null; frame = frames.next()) {
        const { apiKey, apiVersion } = readRequestStart(new Reader(frame));
        const script = this.#scripts.get(apiKey);
        if (script === undefined) return void socket.destroy();
        if (apiKey !== apiVersions.key) this.requests.push(`${script.name} v${apiVersion}`);
        script.respond(frame, socket);
      }
    });
  }
}
