import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import type { BrokerId } from "#base/ids.ts";
import type { DemotedBroker } from "#contract/degraded-brokers.ts";
import { demoteBroker } from "#protocol/apis/32032-demote-broker.ts";
import { describeDemotions } from "#protocol/apis/32033-describe-demotions.ts";
import type { BrokerAccess } from "../access.ts";
import { denialIn, kafkaErrorIn, reasonOf, throwIfError, throwIfPermanent } from "../errors.ts";
import { type Broker, KafkaClient } from "../kafka-client.ts";
import type { Connection } from "../network/connection.ts";
import { demotedBrokerOf, SUMMARY } from "./demotion-status.ts";

const CONTROLLER_TIMEOUT_MS = 4000;
/** Shorter than for other commands, because a bootstrap broker may be the degraded broker. */
const CLIENT_OPTIONS = {
  clientId: "tidemark",
  requestTimeoutMs: CONTROLLER_TIMEOUT_MS + 1000,
  retries: 4,
  retryDelayMs: 500,
};
const UNSUPPORTED = "the cluster does not support demotion; it must be Tidemark";

/**
 * Changes and observes the demotion of one broker. Requests go to that broker only after they have failed at every
 * other broker, because it may hang or have stale metadata. Every failure is a TidemarkError.
 */
export class DemotionAdmin {
  readonly #kafka: KafkaClient;
  readonly #clusterName: string;
  readonly #broker: BrokerId;
  /** The brokers to try, in order. */
  #candidates: Broker[] = [];
  #isSent = false;

  constructor(access: BrokerAccess, broker: BrokerId) {
    this.#kafka = new KafkaClient(access, CLIENT_OPTIONS);
    this.#clusterName = access.name;
    this.#broker = broker;
  }

  get clock(): KafkaClient["clock"] {
    return this.#kafka.clock;
  }

  /** Whether a change has been sent, so that the controller may apply it. */
  get isSent(): boolean {
    return this.#isSent;
  }

  close(): void {
    this.#kafka.close();
  }

  /** Resolves once the controller has committed the change. The request is idempotent. */
  change(wanted: { isDemoted: boolean; isForced: boolean }): Promise<void> {
    return this.#request(async (connection) => {
      this.#isSent = true;
      const request = { broker: this.#broker, ...wanted, timeoutMs: CONTROLLER_TIMEOUT_MS };
      const response = await connection.send(demoteBroker, request);
      if (response.errorCode === kafkaErrors.BROKER_ID_NOT_REGISTERED) {
        throw new TidemarkError("BAD_INPUT", `broker ${this.#broker} does not exist; see \`tidemark status\``);
      }
      throwIfError(response);
    });
  }

  /** Null if the broker is not demoted. The result can lag behind a change for a moment. */
  describe(): Promise<DemotedBroker | null> {
    return this.#request(async (connection) => {
      const { demotedBrokers } = await connection.send(describeDemotions, { ...SUMMARY, timeoutMs: 0 });
      const found = demotedBrokers.find(({ broker }) => broker === this.#broker);
      return found === undefined ? null : demotedBrokerOf(found);
    });
  }

  async #request<T>(send: (connection: Connection) => Promise<T>): Promise<T> {
    try {
      return await this.#kafka.withRetries(() => this.#attempt(send));
    } catch (error) {
      throwIfPermanent(error);
      const rejection = kafkaErrorIn(error);
      if (rejection?.isRetriable === false) {
        throw new TidemarkError("REFUSED", denialIn(error) ?? rejection.description, { cause: error });
      }
      const problem =
        rejection === null
          ? `request to ${this.#clusterName} failed: ${reasonOf(error)}`
          : "the controller does not respond, or cannot write its metadata";
      const advice = this.#isSent
        ? "the change may still apply, so check `tidemark status`"
        : "is the cluster running?";
      throw new TidemarkError("PEER_UNREACHABLE", `${problem}; ${advice}`, { cause: error });
    }
  }

  async #attempt<T>(send: (connection: Connection) => Promise<T>): Promise<T> {
    if (this.#candidates.length === 0) {
      const { brokers } = await this.#kafka.metadataOnce([]);
      const rankOf = ({ nodeId }: Broker): number => (nodeId === this.#broker ? 1 : 0);
      this.#candidates = brokers.toSorted((a, b) => rankOf(a) - rankOf(b));
    }
    const [candidate] = this.#candidates;
    if (candidate === undefined) throw new Error("the metadata lists no broker");
    try {
      const connection = await this.#kafka.connection(candidate);
      if (!connection.supports(demoteBroker)) throw new TidemarkError("REFUSED", UNSUPPORTED);
      return await send(connection);
    } catch (error) {
      this.#candidates.shift();
      throw error;
    }
  }
}
