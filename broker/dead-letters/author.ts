import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import type { Requester } from "#contract/admin-calls.ts";
import type { BrokerContext } from "../context/context.ts";
import { Meter } from "../quotas/meter.ts";
import { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import { Client } from "../security/access-control.ts";

/** Names the writer in the log of denied operations. */
const API_NAME = "DeadLetters";

/** By user: the monotonic time at which the throttle time of its last batch of dead letters ends. */
export type Throttles = Map<string, number>;

/** The principal who requested a group's dead letters. Its current ACLs and quotas apply. */
export class Author {
  readonly #broker: BrokerContext;
  /** Null if the topic was named while no ACLs applied. */
  readonly #client: Client | null;
  readonly #meter: Meter | null;
  readonly #throttles: Throttles;

  constructor(broker: BrokerContext, group: string, throttles: Throttles) {
    const identity = broker.image.groupConfigs.get(group)?.deadLetterAuthor;
    this.#broker = broker;
    this.#throttles = throttles;
    this.#client = broker.access === null || identity === undefined ? null : new Client(broker.access, identity);
    const user = this.#client?.principal.slice("User:".length);
    this.#meter = user === undefined ? null : new Meter(broker.quotas, { user, clientId: "" });
  }

  get requester(): Requester | undefined {
    return this.#broker.access?.requesterOf(this.#client);
  }

  /** An unknown author has no permission once ACLs are enforced. */
  may(operation: Operation, topic: string): boolean {
    if (this.#client === null) return this.#broker.access?.isEnforced !== true;
    if (operation === "CREATE" && this.#client.rights.allows("CREATE", "CLUSTER", CLUSTER_NAME)) return true;
    return this.#client.may(operation, "TOPIC", topic, API_NAME);
  }

  /**
   * Dead letters are throttled like one more connection of the author: one batch may follow each throttle time. If they
   * waited for an unused quota instead, the author's producers could starve them.
   */
  get isThrottled(): boolean {
    if (this.#meter === null) return false;
    const untilMs = this.#throttles.get(this.#meter.client.user) ?? Number.NEGATIVE_INFINITY;
    return this.#broker.clock.monotonic() < untilMs && this.#meter.waitMs("producer_byte_rate") > 0;
  }

  onProduced(bytes: number): void {
    if (this.#meter === null) return;
    const throttleMs = this.#meter.charge("producer_byte_rate", bytes);
    const nowMs = this.#broker.clock.monotonic();
    for (const [user, untilMs] of this.#throttles) if (untilMs <= nowMs) this.#throttles.delete(user);
    if (throttleMs > 0) this.#throttles.set(this.#meter.client.user, nowMs + throttleMs);
  }

  /** Null without a known author. */
  newQuotaCharge(): RequestQuotaCharge | null {
    return this.#meter && new RequestQuotaCharge(this.#meter);
  }
}
