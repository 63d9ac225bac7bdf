import { assert } from "#base/assert.ts";
import type { BrokerId, Incarnation } from "#base/ids.ts";
import { KAFKA_PATH } from "#contract/internal-routes.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Network } from "#ports/network.ts";
import type { BrokerContext } from "../context/context.ts";
import { handlers, interBrokerHandlers } from "../handlers/table.ts";
import type { Asked, Question } from "#protocol/question.ts";
import type { Draft, Shape } from "#protocol/schema.ts";
import { callHere } from "./local-call.ts";
import { PeerLink } from "./peer-link.ts";

const CONNECT_MS_MAX = 3000;
/** A former leader that works rejects its open requests within this time. */
const FORMER_LEADER_MS_MAX = 1000;
/** A connection to one process of a broker; null when it could not be opened. */
interface Dialled {
  readonly broker: BrokerId;
  readonly incarnation: Incarnation | undefined;
  readonly link: Promise<PeerLink | null>;
}

const handlersByKey = new Map([...handlers, ...interBrokerHandlers].map((one) => [one.api.key, one]));

/**
 * Sends Kafka requests to the brokers of the cluster, including this broker. Requests to other brokers use the
 * inter-broker HTTP port and the cluster's token, so no client listener is needed (docs/adr/0019).
 */
export class Peers {
  readonly #network: Network;
  readonly #broker: BrokerContext;
  readonly #onBug: (error: unknown) => void;
  /** Connections by broker and lane. */
  readonly #links = new Map<string, Dialled>();
  #isStopped = false;

  constructor(network: Network, { broker, onBug }: { broker: BrokerContext; onBug: (error: unknown) => void }) {
    this.#network = network;
    this.#broker = broker;
    this.#onBug = onBug;
  }

  /**
   * Sends a request to one broker. A local produce passes the record bytes to the log: the caller must not reuse them.
   */
  async ask<Q extends Shape, S extends Shape>(broker: BrokerId, question: Question<Q, S>): Promise<Asked<Draft<S>>> {
    if (this.#isStopped) return { kind: "unsent" };
    if (broker === this.#broker.brokerId) return this.#askHere(question);
    const link = await this.#link(broker, question.lane ?? "");
    if (link === null) return { kind: "unsent" };
    const deadline = this.#broker.deadlines.after(question.timeoutMs, () => link.destroy());
    const asked = await link.request(question.api, question.version, question.body as Draft<Q>);
    deadline.cancel();
    return asked as Asked<Draft<S>>;
  }

  /**
   * Closes connections to broker processes that have been replaced. Call it when brokers have registered: if a network
   * failure hid the close of a connection, its requests would wait until they time out.
   */
  refresh(): void {
    for (const [key, dialled] of this.#links) {
      if (this.#broker.image.broker(dialled.broker)?.incarnation === dialled.incarnation) continue;
      this.#links.delete(key);
      close(dialled);
    }
  }

  /**
   * Stops waiting for a fenced or demoted broker that may have led these partitions. It may never respond, and callers
   * repeat a lost request at the new leader.
   */
  onPartitions(rows: readonly PartitionRow[]): void {
    const { image, deadlines } = this.#broker;
    for (const { broker, link } of this.#links.values()) {
      if (image.isAlive(broker) && image.broker(broker)?.demotion === undefined) continue;
      if (!rows.some(({ leader, replicas }) => leader !== broker && replicas.includes(broker))) continue;
      void link.then((open) => {
        if (open !== null && open.openCount > 0) deadlines.after(FORMER_LEADER_MS_MAX, open.abandonLater());
      });
    }
  }

  /** Closes every connection. Requests in flight are treated as lost. */
  stop(): void {
    this.#isStopped = true;
    for (const dialled of this.#links.values()) close(dialled);
  }

  #askHere<Q extends Shape, S extends Shape>(question: Question<Q, S>): Promise<Asked<Draft<S>>> {
    const { api, version, body } = question;
    const handler = handlersByKey.get(api.key);
    assert(
      handler !== undefined && version <= handler.served.max,
      "a broker sends itself only requests that it supports",
    );
    return callHere(this.#broker, { handler, version, body }, this.#onBug) as Promise<Asked<Draft<S>>>;
  }

  #link(broker: BrokerId, lane: string): Promise<PeerLink | null> {
    const key = `${broker} ${lane}`;
    const known = this.#links.get(key);
    if (known !== undefined) return known.link;
    const forget = (): void => {
      if (this.#links.get(key) === dialled) this.#links.delete(key);
    };
    const { incarnation } = this.#broker.image.broker(broker) ?? {};
    const dialled: Dialled = { broker, incarnation, link: this.#open(broker, forget) };
    this.#links.set(key, dialled);
    return dialled.link;
  }

  async #open(broker: BrokerId, forget: () => void): Promise<PeerLink | null> {
    const row = this.#broker.image.broker(broker);
    const opened = await (row === undefined
      ? null
      : this.#network.exchange(row.http, KAFKA_PATH, { timeoutMs: CONNECT_MS_MAX }));
    if (opened?.kind !== "accepted") {
      forget();
      return null;
    }
    const link = new PeerLink(opened.stream, forget);
    if (this.#isStopped) link.destroy();
    return link;
  }
}

const close = ({ link }: Dialled): void => void link.then((one) => one?.destroy());
