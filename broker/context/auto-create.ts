import { kafkaErrors } from "#base/error-codes.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { NewTopic, Outcome, Requester } from "#contract/admin-calls.ts";
import { isCoordinatorTopic, newCoordinatorTopic } from "#contract/internal-topics.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import { adopted, askController, type ControllerAccess } from "./controller-calls.ts";

/** How long a request waits for the controller to create its topics. After that the client is told to ask again. */
const CREATION_MS_MAX = 1000;

const PENDING: Outcome = { errorCode: kafkaErrors.LEADER_NOT_AVAILABLE, errorMessage: null };

/** The limits of one namespace must not fail the request of another. */
const keyOf = (name: string, requester: Requester | undefined): string => `${requester?.namespace ?? ""} ${name}`;

/** What the creator uses of a broker's context. */
export interface CreatorParts extends ControllerAccess {
  readonly image: MetadataImage;
  readonly logger: Logger;
  config(): BrokerConfig;
}

/**
 * Creates topics that clients name (`auto.create.topics.enable`), and those of coordinators for the first group and the
 * first transaction. Clients that start together often name the same topic: the controller is asked once for all of
 * them.
 */
export class AutoCreator {
  readonly #broker: CreatorParts;
  /** The failure of each creation under way, by `keyOf`. */
  readonly #creations = new Map<string, Promise<Outcome | undefined>>();

  constructor(broker: CreatorParts) {
    this.#broker = broker;
  }

  /**
   * The error code of each topic that does not exist afterwards: INVALID_TOPIC_EXCEPTION, LEADER_NOT_AVAILABLE (ask
   * again), or what the controller answered.
   */
  async create(names: readonly string[], requester?: Requester): Promise<Map<string, number>> {
    const failures = await this.createWithReasons(names, requester);
    return new Map(failures.entries().map(([name, { errorCode }]) => [name, errorCode]));
  }

  /** Like `create`, with the controller's messages. */
  async createWithReasons(names: readonly string[], requester?: Requester): Promise<Map<string, Outcome>> {
    const failures = new Map<string, Outcome>();
    const fresh: string[] = [];
    for (const name of names) {
      const errorMessage = topicNameProblem(name);
      if (errorMessage !== null) failures.set(name, { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage });
      else if (!this.#creations.has(keyOf(name, requester))) fresh.push(name);
    }
    if (fresh.length > 0) this.#begin(fresh, requester);
    // Looked up before the first await: a creation that ends is forgotten.
    const creations = names.map((name) => this.#creations.get(keyOf(name, requester)));
    for (const [at, name] of names.entries()) {
      const failure = await creations[at];
      if (failure !== undefined) failures.set(name, failure);
    }
    return failures;
  }

  #begin(names: readonly string[], requester: Requester | undefined): void {
    const all = this.#createAll(names, requester);
    for (const name of names) {
      this.#creations.set(
        keyOf(name, requester),
        all.then((failures) => failures.get(name)),
      );
    }
    const forget = (): void => {
      for (const name of names) this.#creations.delete(keyOf(name, requester));
    };
    all.then(forget, forget);
  }

  async #createAll(names: readonly string[], requester: Requester | undefined): Promise<Map<string, Outcome>> {
    const broker = this.#broker;
    const topics = names.map((name) =>
      isCoordinatorTopic(name) ? newCoordinatorTopic(name, broker.config()) : asByDefault(name),
    );
    const response = await askController(
      broker,
      { kind: "createTopics", topics, validateOnly: false, requester },
      CREATION_MS_MAX,
    );
    if (response.kind === "failed") return new Map(names.map((name) => [name, PENDING]));
    await adopted(broker, () =>
      response.topics.every(({ name, errorCode }) => errorCode !== 0 || this.#hasTopic(name)),
    );
    const failures = new Map<string, Outcome>();
    for (const outcome of response.topics) {
      const { name, errorCode, errorMessage } = outcome;
      if (isCoordinatorTopic(name) && errorCode !== 0 && errorCode !== kafkaErrors.TOPIC_ALREADY_EXISTS) {
        broker.logger.warn(`cannot create internal topic ${name}; clients that need it must wait`, {
          errorCode,
          errorMessage,
        });
      }
      if (errorCode !== 0 && errorCode !== kafkaErrors.TOPIC_ALREADY_EXISTS) failures.set(name, outcome);
      else if (!this.#hasTopic(name)) failures.set(name, PENDING);
    }
    return failures;
  }

  #hasTopic(name: string): boolean {
    return this.#broker.image.topicByName(name) !== undefined;
  }
}

/** A topic with the brokers' defaults. */
const asByDefault = (name: string): NewTopic => ({
  name,
  partitionCount: -1,
  replicationFactor: -1,
  assignments: null,
  config: {},
});
