import { once } from "node:events";
import type { ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { RegistrySettings } from "../registry-settings.ts";

const { createServer } = process.getBuiltinModule("node:http");

export interface FakeSchema {
  /** An object is serialized as JSON. */
  readonly schema: string | object;
  /** Avro if it is absent. */
  readonly schemaType?: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

/** A key or value in Confluent's wire format. A Protobuf payload starts with its message indexes, such as one 0. */
export function withSchemaId(id: number, payload: Uint8Array | readonly number[] | string): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(id, 1);
  return Buffer.concat([prefix, typeof payload === "string" ? Buffer.from(payload) : Buffer.from(payload)]);
}

/** The read routes of a Confluent-compatible registry, on loopback. Unlike a real one, it accepts invalid schemas. */
export class FakeRegistry implements AsyncDisposable {
  /** Every request that has arrived. */
  readonly requests: { readonly path: string; readonly authorization: string | undefined }[] = [];
  readonly #routes = new Map<string, (response: ServerResponse) => void>();
  readonly #server = createServer(({ url: path = "", headers }, response) => {
    this.requests.push({ path, authorization: headers.authorization });
    const route = this.#routes.get(path.replace(/\?.*/, ""));
    if (route === undefined) response.writeHead(404).end('{"error_code":40403,"message":"Schema not found"}');
    else route(response);
  });
  #lastId = 0;
  #url = "";

  static async start(): Promise<FakeRegistry> {
    const registry = new FakeRegistry();
    await once(registry.#server.listen(0, "127.0.0.1"), "listening");
    const { port } = registry.#server.address() as AddressInfo;
    registry.#url = `http://127.0.0.1:${port}`;
    return registry;
  }

  get settings(): RegistrySettings {
    return { url: this.#url, authorization: null, ca: null };
  }

  /** Returns the schema's id. With a subject, the schema is also version 1 of that subject. */
  add({ schema, ...rest }: FakeSchema, { subject, guid }: { subject?: string; guid?: string } = {}): number {
    const body = JSON.stringify({ ...rest, schema: typeof schema === "string" ? schema : JSON.stringify(schema) });
    const respond = (response: ServerResponse): void => void response.end(body);
    this.route(`/schemas/ids/${++this.#lastId}`, respond);
    if (subject !== undefined) this.route(`/subjects/${encodeURIComponent(subject)}/versions/1`, respond);
    if (guid !== undefined) this.route(`/schemas/guids/${guid}`, respond);
    return this.#lastId;
  }

  /** Handles a path in any other way, such as by never responding. */
  route(path: string, respond: (response: ServerResponse) => void): void {
    this.#routes.set(path, respond);
  }

  /** Afterward, connections to its address are refused. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
