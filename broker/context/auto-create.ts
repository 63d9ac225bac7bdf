import { kafkaErrors } from "#base/error-codes.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { NewTopic } from "#contract/admin-calls.ts";
import { isCoordinatorTopic, newCoordinatorTopic } from "#contract/internal-topics.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import { adopted, askController, type ControllerAccess } from "./controller-calls.ts";

/** How long a request waits for the controller to create its topics. After that the client is told to ask again. */
const CREATION_MS_MAX = 1000;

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
  /** The error code of each creation under way, by the topic's name. */
  readonly #creations = new Map<string, Promise<number>>();

  constructor(broker: CreatorParts) {
    this.#broker = broker;
  }

  /**
   * The error code of each topic that does not exist afterwards: INVALID_TOPIC_EXCEPTION, LEADER_NOT_AVAILABLE (ask
   * again), or what the controller answered.
   */
  async create(names: readonly string[]): Promise<Map<string, number>> {
    const errors = new Map<string, number>();
    const fresh: string[] = [];
    for (const name of names) {
      if (topicNameProblem(name) !== null) errors.set(name, kafkaErrors.INVALID_TOPIC_EXCEPTION);
      else if (!this.#creations.has(name)) fresh.push(name);
    }
    if (fresh.length > 0) this.#begin(fresh);
    // Looked up before the first await: a creation that ends is forgotten.
    const creations = names.map((name) => this.#creations.get(name));
    for (const [at, name] of names.entries()) {
      const errorCode = (await creations[at]) ?? 0;
      if (errorCode !== 0) errors.set(name, errorCode);
    }
    return errors;
  }

  #begin(names: readonly string[]): void {
    const all = this.#createAll(names);
    for (const name of names) {
      this.#creations.set(
        name,
        all.then((errors) => errors.get(name) ?? 0),
      );
    }
    const forget = (): void => {
      for (const name of names) this.#creations.delete(name);
    };
    all.then(forget, forget);
  }

  async #createAll(names: readonly string[]): Promise<Map<string, number>> {
    const broker = this.#broker;
    const topics = names.map((name) =>
      isCoordinatorTopic(name) ? newCoordinatorTopic(name, broker.config()) : asByDefault(name),
    );
    const response = await askController(
      broker,
      { kind: "createTopics", topics, validateOnly: false },
      CREATION_MS_MAX,
    );
    if (response.kind === "failed") return new Map(names.map((name) => [name, kafkaErrors.LEADER_NOT_AVAILABLE]));
    await adopted(broker, () =>
      response.topics.every(({ name, errorCode }) => errorCode !== 0 || this.#hasTopic(name)),
    );
    const errors = new Map<string, number>();
    for (const { name, errorCode, errorMessage } of response.topics) {
      if (isCoordinatorTopic(name) && errorCode !== 0 && errorCode !== kafkaErrors.TOPIC_ALREADY_EXISTS) {
        broker.logger.warn(`cannot create internal topic ${name}; clients that need it must wait`, {
          errorCode,
          errorMessage,
        });
      }
      if (errorCode !== 0 && errorCode !== kafkaErrors.TOPIC_ALREADY_EXISTS) errors.set(name, errorCode);
      else if (!this.#hasTopic(name)) errors.set(name, kafkaErrors.LEADER_NOT_AVAILABLE);
    }
    return errors;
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
