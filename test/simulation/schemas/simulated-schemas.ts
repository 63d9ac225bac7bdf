import { type Clock, sleep } from "#base/clock.ts";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { SimulatedConsumer } from "../clients/consumer.ts";
import { CONTEXTS, type NamedSchema, RegistryClient, subjectOf } from "../clients/registry-client.ts";
import type { Facts } from "../oracle/facts.ts";
import {
  IDS_RESOLVE,
  isPermittedLoss,
  lostRecordsOfId,
  nameOfId,
  type SchemaId,
  SchemaIds,
} from "../oracle/invariant-34-schema-ids.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../../harness/random.ts";

const IMPORTING_SHARE = 0.5;
const SUBJECT_COUNT = 6;
const RETRY_MS = 100;

/** Clients that register, import, delete and look up schemas throughout a run. */
export class SimulatedSchemas {
  readonly ids: SchemaIds;
  readonly #cluster: SimulatedCluster;
  readonly #workload: SimulatedClient;
  readonly #facts: Facts;
  readonly #random: SeededRandom;
  readonly #clock: Clock;
  readonly #client: RegistryClient;
  /** These schemas are never deleted. */
  readonly #kept: NamedSchema[] = [];
  readonly #deleted: SchemaId[] = [];
  #schemaCount = 0;
  #isOver = false;
  /** What the final check waits for; null when it is done. */
  #unchecked: SchemaId | "a registration" | null = "a registration";

  constructor(cluster: SimulatedCluster, workload: SimulatedClient, random: SeededRandom) {
    const { facts } = cluster.oracle;
    this.#cluster = cluster;
    this.#workload = workload;
    this.#facts = facts;
    this.#random = random;
    this.#clock = workload.newClient("schemas", []).process.clock;
    this.ids = new SchemaIds({
      nowMs: () => facts.nowMs,
      fail: (invariant, text) => facts.fail(invariant, text),
      isExcused: (id) => lostRecordsOfId(facts, id).some(isPermittedLoss),
    });
    this.#client = new RegistryClient(cluster, { ids: this.ids, clock: this.#clock, random: random.split("brokers") });
  }

  start(): void {
    for (const _ of CONTEXTS) this.#repeat(300, () => this.#register());
    this.#repeat(600, () => this.#registerAndDelete());
    if (this.#random.chance(IMPORTING_SHARE)) this.#repeat(3000, () => this.#import());
    // A client of a replaced leader stays with that broker.
    for (const slot of this.#cluster.brokers) {
      this.#repeat(200, async () => {
        const id = this.#anyId();
        if (id !== undefined && (await this.#client.lookUp(id, slot))) this.#facts.counters.schemaLookups++;
      });
    }
  }

  /** Ends the workload, and starts the final check. */
  stop(): void {
    this.#isOver = true;
    this.#clock.soon(() => void this.#checkAll());
  }

  addAuditors(): SimulatedConsumer[] {
    return this.#workload.addConsumers({ name: SCHEMAS_TOPIC, partitionCount: 1 }, "auditor");
  }

  /** Null once the registry has accepted a new schema, and every id has resolved. */
  notWhole(): string | null {
    const waiting = this.#unchecked;
    if (waiting === null) return null;
    if (waiting === "a registration") return "the registry accepts no schema";
    const lost = lostRecordsOfId(this.#facts, waiting);
    if (lost.length > 0 && !lost.some(isPermittedLoss)) {
      this.#facts.fail(IDS_RESOLVE, `${nameOfId(waiting)} was acknowledged, and its record is lost`);
    }
    return `${nameOfId(waiting)} does not resolve`;
  }

  async #checkAll(): Promise<void> {
    const last = this.#newSchema("last-value");
    while ((await this.#client.register(last)) === null) await sleep(this.#clock, RETRY_MS);
    for (const id of this.ids.required) {
      this.#unchecked = id;
      while (!(await this.#client.lookUp(id))) await sleep(this.#clock, RETRY_MS);
    }
    this.#unchecked = null;
    const mirrors = [...(this.#partition?.mirrors.values() ?? [])];
    if (mirrors.some(({ start }) => start > 0)) this.#facts.counters.rewrittenRegistries++;
    this.#facts.counters.schemaIds += this.ids.known.length;
  }

  get #partition() {
    return this.#facts.partitions.values().find(({ topicId }) => this.#facts.nameOf(topicId) === SCHEMAS_TOPIC);
  }

  #repeat(meanMs: number, step: () => Promise<void>): void {
    const loop = async (): Promise<void> => {
      for (;;) {
        await sleep(this.#clock, this.#random.between(1, 2 * meanMs));
        if (this.#isOver) return;
        await step();
      }
    };
    this.#clock.soon(() => void loop());
  }

  #newSchema(subject: string): NamedSchema {
    return { context: this.#random.pick(CONTEXTS), subject, schema: `schema-${++this.#schemaCount}` };
  }

  /** Mostly a recent id, which a replaced leader lacks. Sometimes the next id, which may be in flight. */
  #anyId(): SchemaId | undefined {
    const { known } = this.ids;
    if (known.length === 0) return undefined;
    const { context, id } = this.#random.pick(this.#random.chance(0.6) ? known.slice(-3) : known);
    return { context, id: this.#random.chance(0.1) ? id + 1 : id };
  }

  /** Sometimes a known schema, which then has one id in several subjects. */
  async #register(): Promise<void> {
    const subject = `topic-${this.#random.below(SUBJECT_COUNT)}-value`;
    const isKnown = this.#kept.length > 0 && this.#random.chance(0.2);
    const named = isKnown ? { ...this.#random.pick(this.#kept), subject } : this.#newSchema(subject);
    if (!isKnown) this.#kept.push(named);
    await this.#client.register(named);
  }

  /** The deleted id is often the newest of its context. A soft-deleted id must still resolve. */
  async #registerAndDelete(): Promise<void> {
    const named = this.#newSchema(`scratch-${this.#schemaCount}-value`);
    const id = await this.#client.register(named);
    const request = { operation: "deleteSubject", subject: subjectOf(named) } as const;
    if (id === null || (await this.#client.ask(request))?.ok !== true || this.#random.chance(0.3)) return;
    // The final check may already have listed this id as one that must resolve.
    if (this.#isOver) return;
    this.ids.deleting(named.schema);
    if ((await this.#client.ask({ ...request, permanent: true }))?.ok !== true) return;
    this.#deleted.push(id);
    this.#facts.counters.deletedSchemas++;
  }

  /** The source's id is free, taken or permanently deleted. The import may succeed only if it is free. */
  async #import(): Promise<void> {
    const [random, client] = [this.#random, this.#client];
    const fresh = this.#newSchema(`imported-${this.#schemaCount}-value`);
    const free = { context: fresh.context, id: 1000 + this.#schemaCount };
    const pools = [[free], [free], this.ids.known, this.#deleted].filter((pool) => pool.length > 0);
    const { context, id } = random.pick<SchemaId>(random.pick<readonly SchemaId[]>(pools));
    const named = { ...fresh, context };
    const setMode = (mode: "IMPORT" | "READWRITE") =>
      client.ask({ operation: "setMode", subject: subjectOf(named), mode });
    if ((await setMode("IMPORT"))?.ok !== true) return;
    this.ids.importing({ context, id });
    if ((await client.register(named, id)) !== null) this.#facts.counters.importedSchemas++;
    await setMode("READWRITE");
  }
}
