import type { Clock } from "#base/clock.ts";
import type { RegistryRequest, RegistryResponse, SchemaBody, VersionBody } from "#contract/registry.ts";
import type { SchemaId, SchemaIds } from "../oracle/invariant-34-schema-ids.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** Shorter than a broker's own retries, so that some requests take effect after their client has given up. */
const TIMEOUT_MS = 3000;
const CALLER = { principal: "User:ANONYMOUS", host: "client" };

export const CONTEXTS = [".", ".other"] as const;

/** A schema of the workload. All of them are compatible with each other, and differ in their `doc`. */
export interface NamedSchema {
  readonly context: string;
  readonly subject: string;
  readonly schema: string;
}

export const subjectOf = ({ context, subject }: Omit<NamedSchema, "schema">): string => `:${context}:${subject}`;

const textOf = (doc: string): string => JSON.stringify({ type: "record", name: "Event", doc, fields: [] });
const nameOf = ({ schema }: SchemaBody): string => (JSON.parse(schema) as { doc: string }).doc;

/** Calls a broker's registry as its HTTP API does, but without the cache, and tells the oracle every id. */
export class RegistryClient {
  readonly ids: SchemaIds;
  readonly #cluster: SimulatedCluster;
  readonly #clock: Clock;
  readonly #random: SeededRandom;

  constructor(cluster: SimulatedCluster, parts: { ids: SchemaIds; clock: Clock; random: SeededRandom }) {
    this.#cluster = cluster;
    this.ids = parts.ids;
    this.#clock = parts.clock;
    this.#random = parts.random;
  }

  /** Null if the broker is not serving, or does not respond in time. */
  ask(request: RegistryRequest, slot = this.#random.pick(this.#cluster.brokers)): Promise<RegistryResponse | null> {
    const { life } = slot;
    const { promise, resolve } = Promise.withResolvers<RegistryResponse | null>();
    const timer = this.#clock.after(life === null ? 1 : TIMEOUT_MS, () => resolve(null));
    const send = async ({ broker }: NonNullable<typeof life>): Promise<void> => {
      const registry = broker.isServing ? broker.gateway?.broker.registry : undefined;
      const response = (await registry?.ask(request, CALLER)) ?? null;
      this.#cluster.say(`${slot.name} schemas ${JSON.stringify(request)}: ${JSON.stringify(response)}`);
      timer.cancel();
      this.#clock.soon(() => resolve(response));
    };
    life?.process.clock.soon(() => void send(life));
    return promise;
  }

  /** With `id`, the schema is imported. Null unless the registration is acknowledged. */
  async register(named: NamedSchema, id?: number): Promise<SchemaId | null> {
    const schema = { schema: textOf(named.schema), schemaType: "AVRO", references: [], id } as const;
    const response = await this.ask({ operation: "register", subject: subjectOf(named), schema });
    if (response?.ok !== true) return null;
    const issued = { context: named.context, id: (response.body as VersionBody).id };
    this.ids.named(issued, named.schema);
    return issued;
  }

  /** Whether the id has resolved. */
  async lookUp({ context, id }: SchemaId, slot: BrokerSlot = this.#random.pick(this.#cluster.brokers)) {
    const onNotFound = this.ids.lookingUp({ context, id });
    const response = await this.ask({ operation: "getById", id, subject: subjectOf({ context, subject: "" }) }, slot);
    if (response?.ok === true) this.ids.named({ context, id }, nameOf(response.body as SchemaBody));
    else if (response?.status === 404) onNotFound(slot.name);
    return response?.ok === true;
  }
}
