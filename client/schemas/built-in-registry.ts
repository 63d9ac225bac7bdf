import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { RegistryFailure, RegistryRequest, RegistryResponse, SchemaBody } from "#contract/registry.ts";
import { describeSchemas } from "#protocol/apis/32040-describe-schemas.ts";
import { failureText, throwIfError, throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import {
  type RegisteredSchema,
  type SchemaRequest,
  topicOfSubject,
  withoutContext,
  withReferences,
} from "./registered-schema.ts";

/** A broker looks for the registry's leader for 10 s before it responds. */
const CLIENT_OPTIONS = { requestTimeoutMs: 15_000, retries: 3, retryDelayMs: 100 };

/** Brokers advertise the API only while the registry is on. The client must have connected. */
export const hasBuiltInRegistry = (kafka: KafkaClient): boolean => kafka.isAdvertised(describeSchemas);

/** The error is retriable if the registry could not decide. */
export const registryError = ({ status, message }: RegistryFailure): TidemarkError =>
  new TidemarkError(status >= 500 ? "PEER_UNREACHABLE" : "REFUSED", message);

/** Reads the cluster's own schema registry with the credentials, and therefore the ACLs, of a Kafka client. */
export class BuiltInRegistry {
  readonly #kafka: KafkaClient;

  /** Opens its own connections, so that a request that waits for the registry's leader delays no fetch. */
  constructor(kafka: KafkaClient) {
    this.#kafka = kafka.withOptions(CLIENT_OPTIONS);
  }

  close(): void {
    this.#kafka.close();
  }

  /** The request must only read. @throws TidemarkError if no broker returns a response of the registry. */
  async ask(request: RegistryRequest): Promise<RegistryResponse> {
    const kafka = this.#kafka;
    try {
      const { response } = await kafka.withRetries(async () => {
        // The bootstrap brokers may be down at the next request.
        if (!kafka.isConnected) await kafka.metadataOnce([]);
        // While the registry is being turned on, only some brokers have it.
        const connection = await kafka.anyConnection(describeSchemas);
        if (!connection.supports(describeSchemas)) {
          throw new TidemarkError("REFUSED", "the cluster's schema registry is off");
        }
        return throwIfError(await kafka.sendToAny(describeSchemas, { request: JSON.stringify(request) }));
      });
      return JSON.parse(Buffer.from(response).toString()) as RegistryResponse;
    } catch (cause) {
      throwIfPermanent(cause);
      throw new TidemarkError("PEER_UNREACHABLE", `the schema registry is unreachable: ${failureText(cause)}`, {
        cause,
      });
    }
  }

  /** @throws TidemarkError, which is retriable unless the registry has decided. */
  async load({ id, subject }: SchemaRequest): Promise<RegisteredSchema> {
    try {
      const root = await this.#body<SchemaBody>(
        typeof id === "string" ? { operation: "getByGuid", guid: id } : { operation: "getById", id, subject },
      );
      const subjects =
        typeof id === "string"
          ? []
          : await this.#body<string[]>({ operation: "listSubjectsOfId", id, subject, deleted: true });
      const schema = await withReferences({ ...root, subject: subjects[0] ?? null }, (reference) =>
        this.#body({ operation: "getVersion", subject: reference.subject, version: reference.version, deleted: true }),
      );
      const isOfAnother = (one: string): boolean => topicOfSubject(one) !== null && withoutContext(one) !== subject;
      return { ...schema, isForeign: subjects.length > 0 && subjects.every(isOfAnother) };
    } catch (cause) {
      if (!isTidemarkError(cause)) throw cause;
      throw new TidemarkError(cause.code, `cannot load schema ${id}: ${cause.message}`, { cause });
    }
  }

  async #body<Body>(request: RegistryRequest): Promise<Body> {
    const response = await this.ask(request);
    if (!response.ok) throw registryError(response);
    return response.body as Body;
  }
}
