import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import type { BrokerContext } from "../context/context.ts";
import { Meter } from "../quotas/meter.ts";
import { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import { Client } from "../security/access-control.ts";

/** Names the writer in the log of denied operations. */
const API_NAME = "DeadLetters";

/** The principal who requested a group's dead letters. Its current ACLs and quotas apply. */
export class Author {
  readonly #broker: BrokerContext;
  /** Null if the topic was named while no ACLs applied. */
  readonly #client: Client | null;
  readonly #meter: Meter | null;

  constructor(broker: BrokerContext, group: string) {
    const identity = broker.image.groupConfigs.get(group)?.deadLetterAuthor;
    this.#broker = broker;
    this.#client = broker.access === null || identity === undefined ? null : new Client(broker.access, identity);
    const user = this.#client?.principal.slice("User:".length);
    this.#meter = user === undefined ? null : new Meter(broker.quotas, { user, clientId: "" });
  }

  /** An unknown author has no permission once ACLs are enforced. */
  may(operation: Operation, topic: string): boolean {
    if (this.#client === null) return this.#broker.access?.isEnforced !== true;
    if (operation === "CREATE" && this.#client.rights.allows("CREATE", "CLUSTER", CLUSTER_NAME)) return true;
    return this.#client.may(operation, "TOPIC", topic, API_NAME);
  }

  get exceedsProducerQuota(): boolean {
    return this.#meter !== null && this.#meter.waitMs("producer_byte_rate") > 0;
  }

  /** Null without a known author. */
  newQuotaCharge(): RequestQuotaCharge | null {
    return this.#meter && new RequestQuotaCharge(this.#meter);
  }
}
