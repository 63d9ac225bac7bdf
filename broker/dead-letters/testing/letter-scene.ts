import { type Offset, type PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { AclRow, Operation } from "#contract/acls.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { ConfigAuthor } from "#contract/group-settings.ts";
import { DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_TOPIC_KEY } from "#contract/keys/dead-letter-keys.ts";
import { buildBatch, type RecordDraft } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";
import type { SharePartition } from "../../groups/share/delivery/share-partition.ts";
import { FakeStateStore } from "../../groups/share/testing/fake-state-store.ts";
import { Peers } from "../../peers/peers.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker, type TopicSpec } from "../../testing/test-broker.ts";

export const KEY = { group: "g", topicId: idOf(1), partition: 0 as PartitionIndex };
export const OPT_IN = { [DEAD_LETTER_ENABLE_KEY]: "true" };
export const AUTHOR: ConfigAuthor = { principal: "User:ann", host: "10.0.0.1" };

type Value = string | Uint8Array;
/** A value, or the fields of a record. */
type Sent = Value | Omit<RecordDraft, "timestamp">;

const isValue = (sent: Sent): sent is Value => typeof sent === "string" || ArrayBuffer.isView(sent);
const textOf = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString();

/** A broker that leads topic `t`, whose share group `g` names the dead-letter topic `dlq.g`. */
export class LetterScene {
  readonly store = new FakeStateStore();
  readonly broker: TestBroker;
  readonly source: FakeReplica;
  /** Null until `addTopic`. */
  destination: FakeReplica | null = null;
  /** Whether the destination commits what is appended to it. */
  commits = true;
  share!: SharePartition;
  #acls: AclRow[] = [];

  constructor({
    config = {},
    hasAcls = false,
    sourceName = "t",
  }: { config?: ConfigMap; hasAcls?: boolean; sourceName?: string } = {}) {
    const authorization = { superUsers: [], mode: "Enforce" } as const;
    const broker = new TestBroker({
      shareStore: this.store,
      config,
      ...(hasAcls && { authorization }),
    });
    const peers = new Peers(null as never, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
    broker.ask = async (id, question) => (id === 1 ? peers.ask(id, question) : new Promise(() => {}));
    this.broker = broker;
    this.source = broker.addTopic({ id: 1, name: sourceName, config: OPT_IN })[0]!;
    this.store.put(KEY, { startOffset: 0 });
    this.configure({});
  }

  configure(config: ConfigMap, author: ConfigAuthor | null = AUTHOR): void {
    const row = { group: KEY.group, config: { [DEAD_LETTER_TOPIC_KEY]: "dlq.g", ...config } };
    this.broker.apply({ groupConfigs: [author === null ? row : { ...row, deadLetterAuthor: author }] });
  }

  addTopic(spec: Partial<TopicSpec> = {}): void {
    this.destination =
      this.broker.addTopic({ id: 2, name: "dlq.g", ...spec, config: { ...OPT_IN, ...spec.config } })[0] ?? null;
  }

  /** Replaces the ACLs of the author. */
  allow(...grants: (readonly [Operation, topic: string])[]): void {
    const of = { patternType: "LITERAL", principal: AUTHOR.principal, host: "*", permission: "ALLOW" } as const;
    const acls = grants.map(
      ([operation, resourceName]): AclRow => ({ ...of, resourceType: "TOPIC", resourceName, operation }),
    );
    this.broker.apply({ security: { decoyKey: "d", users: [], acls: [], removedAcls: this.#acls } });
    this.broker.apply({ security: { decoyKey: "d", users: [], acls } });
    this.#acls = acls;
  }

  produce(values: readonly Sent[], options: BatchOptions = {}): void {
    this.source.append(
      buildBatch(
        values.map((one) => ({ key: "k", timestamp: 1, ...(isValue(one) ? { value: one } : one) })),
        options,
      ),
    );
    this.source.commit();
  }

  /** Loads the share partition from the store, as a new leader does. */
  async open(): Promise<void> {
    this.share?.end();
    this.share = this.broker.context.shareSessions.table.join(KEY, this.source);
    await settle();
  }

  /** Acquires records for a member, and returns their ranges, such as "0-4". */
  async acquire(): Promise<string> {
    const read = await this.share.read(10_000_000);
    const request = { memberId: "m", recordsMax: 5000, isStrict: false, stretchRecords: 5000 };
    const acquired = read === null ? [] : this.share.deliver(read, request).acquired;
    return acquired.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`).join(" ");
  }

  /** Returns the error code, or null if the acknowledgement is still being stored. */
  async acknowledge(type: number, [first, last]: readonly [number, number]): Promise<number | null> {
    let errorCode: number | null = null;
    const range = { firstOffset: first as Offset, lastOffset: last as Offset };
    this.share.acknowledge("m", [{ ...range, acknowledgeTypes: [type] }], (code) => {
      errorCode = code;
    });
    await this.pass(0);
    return errorCode;
  }

  /** A member rejects one batch of new records. */
  async reject(values: readonly Sent[], options: BatchOptions = {}): Promise<void> {
    const first = this.source.logEnd;
    this.produce(values, options);
    if (this.share === undefined) await this.open();
    await this.acquire();
    await this.acknowledge(3, [first, first + values.length - 1]);
  }

  async pass(ms: number): Promise<void> {
    for (let step = 0; step < 20; step++) {
      await this.broker.clock.advance(ms / 20);
      await settle();
      if (this.commits) this.destination?.commit();
    }
  }

  get letters(): { key: string | null; value: string | null; headers: Record<string, string | null> }[] {
    const records = (this.destination?.kept ?? []).flatMap(({ bytes }) => [...recordsOf(bytes)]);
    return records.map(({ key, value, headers }) => ({
      key: textOf(key),
      value: textOf(value),
      headers: Object.fromEntries(headers.map((header) => [header.key, textOf(header.value)])),
    }));
  }

  /** The source offset of each letter. */
  get offsets(): number[] {
    return this.letters.map(({ headers }) => Number(headers["__dlq.errors.offset"]));
  }

  /** Why records wait, such as "TopicMissing 3". */
  get waiting(): string[] {
    return this.broker.context.shareSessions.table.deadLetters.waiting.map(
      ({ cause, records }) => `${cause} ${records}`,
    );
  }

  /** The group's stored start offset. */
  async start(): Promise<number | undefined> {
    return (await this.store.read(KEY, this.source.leaderEpoch)).state?.startOffset;
  }
}
