import assert from "node:assert/strict";
import type { Kafka } from "kafkajs";
import { topicId } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import { directAccess, endpointOf } from "../../cli/client/registry-endpoints.ts";
import { withAccess } from "../../cli/schemas/with-registry.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { mirrorTopics } from "../../client/admin/mirror-requests.ts";
import { throwIfError } from "../../client/errors.ts";
import type { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { isRejection } from "../../client/schemas/registry/registry-session.ts";
import { appendToMirror } from "./clients.ts";
import type { RollingCluster } from "./rolling-cluster.ts";

const MIRRORED = "mirrored";
const PROMOTED = "promoted";
const SUBJECT = "rolled-value";

/** Each version has one more optional field than the version before it. */
function schemaOf(version: number) {
  const fields = Array.from({ length: version }, (_, index) => ({ name: `f${index}`, type: "int", default: 0 }));
  return { schemaType: "AVRO", schema: JSON.stringify({ type: "record", name: "Rolled", fields }), references: [] };
}

/**
 * Registers schemas, and writes to a mirrored and a promoted topic, so that both versions continue each other's data.
 * It sends the requests of the mirror process itself, which saves a source cluster.
 */
export class MigrationLoad {
  readonly #cluster: RollingCluster;
  readonly #kafka: Kafka;
  readonly #written = { [MIRRORED]: [] as string[], [PROMOTED]: [] as string[] };
  #versionCount = 0;
  #isPromoted = false;

  constructor(cluster: RollingCluster, kafka: Kafka) {
    this.#cluster = cluster;
    this.#kafka = kafka;
  }

  /** Creates both topics as mirrored topics, and the first schema. */
  async start(): Promise<void> {
    const topics = [MIRRORED, PROMOTED].map((name, index) => {
      const sourceTopicId = topicId(String(index + 1).repeat(32));
      return { name, sourceClusterId: "source", sourceTopicId, partitionCount: 1, config: { "retention.ms": "-1" } };
    });
    await this.#withAdmin(async (admin) => throwIfError(await mirrorTopics(admin, topics)));
    await this.#copyRecord(PROMOTED);
    await this.step({ mayPromote: false });
  }

  /** The first step with `mayPromote` promotes one of the topics. */
  async step({ mayPromote }: { mayPromote: boolean }): Promise<void> {
    if (mayPromote && !this.#isPromoted) {
      await this.#cluster.told("mirror", "promote", PROMOTED, "--force", "--yes");
      this.#isPromoted = true;
    }
    await Promise.all([this.#registerVersion(), this.#copyRecord(MIRRORED), this.#produce()]);
  }

  /** Every acknowledged record and schema must be there. */
  async finish(): Promise<void> {
    for (const [topic, written] of Object.entries(this.#written)) {
      const lines = (await this.#cluster.told("consume", topic)).split("\n").slice(0, -1);
      assert.deepEqual(lines, written, `topic ${topic} differs from the acknowledged records`);
    }
    await this.#withRegistry(0, async (registry) => {
      for (let version = 1; version <= this.#versionCount; version++) {
        const { id, schema } = await registry.version(SUBJECT, version);
        assert.deepEqual({ id, schema }, { id: version, schema: schemaOf(version).schema });
      }
    });
  }

  /** Every broker forwards requests to the registry's leader, which may run the other version. */
  async #registerVersion(): Promise<void> {
    const version = ++this.#versionCount;
    const brokers = [...this.#cluster.apiUrls.keys()];
    const schema = schemaOf(version);
    const id = await this.#withRegistry(version % brokers.length, (registry) => registry.register(SUBJECT, schema));
    assert.equal(id, version, "the id of a new schema");
    for (const broker of brokers) {
      const found = await this.#withRegistry(broker, (registry) => registry.schemaById(id, null));
      assert.equal(found.schema, schema.schema, `schema ${id} on broker ${broker}`);
    }
  }

  async #copyRecord(topic: typeof MIRRORED | typeof PROMOTED): Promise<void> {
    const at = this.#written[topic].length;
    const value = `copied ${at}`;
    await this.#withAdmin((admin) => appendToMirror(admin, { topic, at, value }));
    this.#written[topic].push(value);
  }

  async #produce(): Promise<void> {
    const producer = this.#kafka.producer({ idempotent: true });
    await producer.connect();
    const value = `produced ${this.#written[PROMOTED].length}`;
    await assert.rejects(producer.send({ topic: MIRRORED, messages: [{ value }] }), { type: "POLICY_VIOLATION" });
    if (this.#isPromoted) {
      await producer.send({ topic: PROMOTED, messages: [{ value }] });
      this.#written[PROMOTED].push(value);
    }
    await producer.disconnect();
  }

  async #withAdmin(use: (admin: AdminClient) => Promise<unknown>): Promise<void> {
    const { bootstrap, folder: data } = this.#cluster;
    const admin = new AdminClient(await brokerAccess({ bootstrap, data }));
    await use(admin).finally(() => admin.close());
  }

  /** Retries after status 503, which a broker returns while the registry's leader moves or is starved of CPU time. */
  async #withRegistry<T>(broker: number, use: (registry: RegistryApi) => Promise<T>): Promise<T> {
    const url = this.#cluster.apiUrls[broker]!;
    const { result } = await until(`the schema registry is available on broker ${broker}`, async () => {
      try {
        return { result: await withAccess(directAccess({ name: url, endpoints: [endpointOf(url, undefined)] }), use) };
      } catch (error) {
        if (isRejection(error) && error.status === 503) return null;
        throw error;
      }
    });
    return result;
  }
}
