import type { Api } from "#protocol/api.ts";
import { Reader } from "#protocol/reader.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";
import { Writer } from "#protocol/writer.ts";
import type { Connection } from "./connection.ts";

/** A request that is ready to be sent any number of times. */
export interface Question<S extends Shape> {
  readonly version: number;
  readonly body: Buffer;
  readonly api: Api<Shape, S>;
}

/** Writes a request down. */
function question<Q extends Shape, S extends Shape>(api: Api<Q, S>, version: number, body: Draft<Q>): Question<S> {
  const writer = new Writer();
  api.writeRequest(writer, version, body);
  return { version, body: Buffer.concat(writer.chunks()), api: api as unknown as Api<Shape, S> };
}

/** Sends a request; answers what the broker said. */
async function put<S extends Shape>(connection: Connection, asked: Question<S>): Promise<Infer<S>> {
  const { api, version, body } = asked;
  const answer = await connection.request({ apiKey: api.key, version, hasTags: api.isFlexible(version), body });
  return api.readResponse(new Reader(answer), version);
}

/** Writes a request down and sends it. */
export const ask = <Q extends Shape, S extends Shape>(
  connection: Connection,
  api: Api<Q, S>,
  version: number,
  body: Draft<Q>,
): Promise<Infer<S>> => put(connection, question(api, version, body));
