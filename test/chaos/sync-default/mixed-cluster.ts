import assert from "node:assert/strict";
import { LONG_MAX } from "#contract/keys/constants.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { until } from "#testing/until.ts";
import type { Member, StopSignal } from "../member.ts";
import { BUSY_PARTITIONS, BUSY_TOPIC, LedgerLoad } from "../wal/ledger-load.ts";
import type { SyncedCluster } from "../wal/synced-cluster.ts";
import { print } from "../../harness/histories/workload.ts";
import { ask } from "../../harness/protocol/ask.ts";
import { root } from "../../harness/root.ts";
import { withConnection } from "../../harness/systems/system.ts";

/** Has no setting, and is written only before the default syncs. */
export const IDLE_TOPIC = "idle";
/** The `flush.messages` of each topic. Null: it has no setting. */
const SETTINGS = { [BUSY_TOPIC]: null, [IDLE_TOPIC]: null, synced: "1", unsynced: "10000" };
const TOPIC_RESOURCE = 2;
const RECORDS_PER_STEP = 6 * BUSY_PARTITIONS;

/** A cluster under load, each of whose processes runs 0.7.0 or this checkout. It starts with 0.7.0. */
export class MixedCluster {
  readonly harness: SyncedCluster;
  /** To a topic without a setting. */
  readonly byDefault: LedgerLoad;
  /** To a topic with `flush.messages=1`. */
  readonly explicit: LedgerLoad;
  readonly #released: string;
  readonly #upgraded = new Set<Member>();

  constructor(harness: SyncedCluster, released: string) {
    this.harness = harness;
    this.#released = released;
    this.byDefault = new LedgerLoad(harness.cluster, { pauseMs: 200 });
    this.explicit = new LedgerLoad(harness.cluster, { topic: "synced", pauseMs: 1000 });
  }

  async createTopics(): Promise<void> {
    await this.harness.createTopic(IDLE_TOPIC, BUSY_PARTITIONS);
    await this.harness.createTopic("synced", BUSY_PARTITIONS, { "flush.messages": SETTINGS.synced });
    await this.harness.createTopic("unsynced", 1, { "flush.messages": SETTINGS.unsynced });
  }

  underLoad<T>(work: () => Promise<T>): Promise<T> {
    return this.byDefault.during(() => this.explicit.during(work));
  }

  /** Starts a stopped process with the version that it ran last. */
  start(member: Member): void {
    this.harness.startMember(member, this.#upgraded.has(member) ? root : this.#released);
  }

  /** Upgrades a process of 0.7.0, and rolls any other back. */
  async switchVersion(member: Member, signal: StopSignal = "SIGTERM"): Promise<void> {
    await member.stop(signal);
    if (!this.#upgraded.delete(member)) this.#upgraded.add(member);
    this.start(member);
  }

  /** Switches the versions one by one. The load must be running. */
  async roll(...members: readonly Member[]): Promise<void> {
    for (const member of members) {
      await this.switchVersion(member);
      await this.untilSettled();
    }
  }

  /** Waits until every ISR is full, all processes agree on the settings, and records are acknowledged. */
  async untilSettled(): Promise<void> {
    const { cluster } = this.harness;
    await cluster.untilHealthy();
    // `synced` is unsafe at any moment at which the brokers do not sync, so this check does not wait. A controller of
    // 0.7.0 also clears it where they do, but serves its status before that first commit.
    for (const [topic, flags] of Object.entries(await this.#syncedFlags())) {
      assert(!flags.includes(true) || this.#expected(topic).value === "1", `${topic} has a synced partition`);
    }
    await this.untilAgreed(cluster.brokers);
    await this.byDefault.untilAcknowledged(RECORDS_PER_STEP);
    const names = [...this.#upgraded].map(({ options }) => options.name).sort();
    const { value, isSynced } = this.#expected(BUSY_TOPIC);
    print(`sync-default: upgraded: ${names.join(", ") || "none"}; default ${value}${isSynced ? ", synced" : ""}`);
  }

  /** Waits until these brokers describe the expected settings, and the partitions' rows match them. */
  async untilAgreed(brokers: readonly Member[]): Promise<void> {
    const topics = Object.keys(SETTINGS);
    const values = topics.map((topic) => this.#expected(topic).value);
    const flags = Object.fromEntries(topics.map((topic) => [topic, [this.#expected(topic).isSynced]]));
    const isAgreed = async (): Promise<true> => {
      for (const broker of brokers) assert.deepEqual(await this.#describe(broker, topics), values, broker.options.name);
      assert.deepEqual(await this.#syncedFlags(), flags);
      return true;
    };
    await until("brokers and rows agree on flush.messages", isAgreed, { retriesErrors: true });
  }

  /** The brokers derive the default from each other's versions. A controller of 0.7.0 knows only Kafka's. */
  #expected(topic: string): { value: string; isSynced: boolean } {
    const { brokers, controller } = this.harness.cluster;
    const own = SETTINGS[topic as keyof typeof SETTINGS];
    if (own !== null) return { value: own, isSynced: own === "1" };
    const syncs = brokers.every((broker) => this.#upgraded.has(broker));
    return { value: syncs ? "1" : LONG_MAX, isSynced: syncs && this.#upgraded.has(controller) };
  }

  async #describe(broker: Member, topics: readonly string[]): Promise<(string | null | undefined)[]> {
    const { brokers, addresses } = this.harness.cluster;
    const asked = { resourceType: TOPIC_RESOURCE, configurationKeys: ["flush.messages"] };
    const resources = topics.map((resourceName) => ({ ...asked, resourceName }));
    const address = addresses[brokers.indexOf(broker)]!;
    const { results } = await withConnection(address, (to) => ask(to, describeConfigs, 4, { resources }));
    return results.map(({ configs }) => configs[0]?.value);
  }

  /** By topic, the distinct values of `synced` in its rows. */
  async #syncedFlags(): Promise<Record<string, boolean[]>> {
    const { topics, partitions } = await until("the controller responds", () => this.harness.cluster.status());
    const rows = Map.groupBy(partitions, ({ topicId }) => topicId);
    const flagsOf = ({ topicId }: (typeof topics)[number]): boolean[] => [
      ...new Set(rows.get(topicId)!.map(({ synced }) => synced)),
    ];
    return Object.fromEntries(topics.filter(({ name }) => name in SETTINGS).map((one) => [one.name, flagsOf(one)]));
  }
}
