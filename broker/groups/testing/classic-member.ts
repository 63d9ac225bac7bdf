import { kafkaErrors } from "#base/error-codes.ts";
import type { JoinAnswer, SyncAnswer } from "../classic/member.ts";
import { assignmentBytes, CONSUMER, readAssignment, readSubscription } from "#protocol/subscription.ts";
import { Writer } from "#protocol/writer.ts";
import { type ConsumerLife, GROUP, TOPIC } from "./consumer-life.ts";

/**
 * A consumer of the classic protocol. It gives all up before it joins again. A cooperative one keeps what it has,
 * and joins once more when it has lost some. It leads if it is told to.
 */
export class ClassicMember {
  id = "";
  generation = -1;
  partitions: readonly number[] = [];
  errorCode = 0;
  isWaiting = false;
  /** What it does next. */
  next: "join" | "sync" | "heartbeat" = "join";
  #led: JoinAnswer["members"] = [];
  readonly #life: ConsumerLife;
  readonly #instanceId: string | null;
  readonly #protocolType: string;
  readonly #isCooperative: boolean;

  constructor(life: ConsumerLife, says: { instanceId?: string; protocolType?: string; isCooperative?: boolean } = {}) {
    this.#isCooperative = says.isCooperative ?? false;
    this.#life = life;
    this.#instanceId = says.instanceId ?? null;
    this.#protocolType = says.protocolType ?? CONSUMER;
  }

  /** Sends what is due. The answer may come later. */
  send(): void {
    if (this.next === "join") this.#join();
    else if (this.next === "sync") this.#sync();
    else this.#hear(this.#life.partition.heartbeat(GROUP, this.#who()));
  }

  /** Sends what is due and has the log committed. Returns Kafka's error code. */
  async beat(): Promise<number> {
    this.send();
    await this.#life.committed();
    return this.errorCode;
  }

  leave(): void {
    this.partitions = [];
    const who = { memberId: this.id, instanceId: this.#instanceId };
    this.#life.partition.leave(GROUP, who, (errorCode) => {
      this.errorCode = errorCode;
    });
  }

  #who(): { memberId: string; instanceId: string | null; generationId: number } {
    return { memberId: this.id, instanceId: this.#instanceId, generationId: this.generation };
  }

  #join(): void {
    this.isWaiting = true;
    if (!this.#isCooperative) this.partitions = [];
    const protocols = [{ name: "range", metadata: subscriptionTo(TOPIC, this.partitions) }];
    const times = { sessionTimeoutMs: 20_000, rebalanceTimeoutMs: 60_000 };
    const client = { clientId: "old", clientHost: "10.0.0.2", instanceId: this.#instanceId };
    const can = { takesIdFirst: true, canSkipAssignment: true };
    this.#life.partition.join(
      GROUP,
      { memberId: this.id, protocolType: this.#protocolType, protocols, ...times, ...client, ...can },
      (answer) => this.#joined(answer),
    );
  }

  #joined({ errorCode, memberId, generationId, leader, members }: JoinAnswer): void {
    this.isWaiting = false;
    this.errorCode = errorCode;
    if (errorCode === kafkaErrors.UNKNOWN_MEMBER_ID) [this.id, this.partitions] = ["", []];
    else if (memberId !== "") this.id = memberId;
    if (errorCode !== 0) return;
    this.generation = generationId;
    this.next = "sync";
    this.#led = leader === this.id ? members : [];
  }

  #sync(): void {
    this.isWaiting = true;
    const count = this.#life.topics.get(TOPIC)!.partitionCount;
    const owners = new Map(
      this.#led.flatMap(({ memberId, metadata }) => {
        const owned = readSubscription(metadata)!.owned.flatMap(({ partitions }) => partitions);
        return owned.map((partition) => [partition, memberId] as const);
      }),
    );
    const assignments = this.#led.map(({ memberId }, place) => {
      const wanted = Array.from({ length: count }, (_, at) => at).filter((at) => at % this.#led.length === place);
      // What another one still reads has to wait for the next generation.
      const partitions = wanted.filter((partition) => (owners.get(partition) ?? memberId) === memberId);
      return { memberId, assignment: assignmentBytes(0, [{ topic: TOPIC, partitions }]) };
    });
    const request = { ...this.#who(), protocolType: this.#protocolType, protocolName: "range", assignments };
    this.#life.partition.sync(GROUP, request, (answer) => this.#synced(answer));
  }

  #synced({ errorCode, assignment }: SyncAnswer): void {
    this.isWaiting = false;
    this.#hear(errorCode);
    if (errorCode !== 0) return;
    const before = this.partitions;
    this.partitions = (readAssignment(assignment) ?? []).flatMap(({ partitions }) => partitions);
    this.next = before.every((partition) => this.partitions.includes(partition)) ? "heartbeat" : "join";
  }

  #hear(errorCode: number): void {
    this.errorCode = errorCode;
    if (errorCode === 0) return;
    if (errorCode === kafkaErrors.UNKNOWN_MEMBER_ID) this.id = "";
    if (!this.#isCooperative || errorCode !== kafkaErrors.REBALANCE_IN_PROGRESS) this.partitions = [];
    this.next = "join";
  }
}

/** What a consumer says when it joins. */
function subscriptionTo(topic: string, owned: readonly number[]): Uint8Array {
  const writer = new Writer();
  writer.int16(1);
  writer.int32(1);
  writer.string(topic);
  writer.int32(-1);
  writer.int32(1);
  writer.string(topic);
  writer.int32(owned.length);
  for (const partition of owned) writer.int32(partition);
  return Buffer.concat(writer.chunks());
}
