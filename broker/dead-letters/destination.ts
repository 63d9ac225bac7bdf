import { kafkaErrors } from "#base/error-codes.ts";
import type { DeadLetterCause } from "#contract/dead-letters.ts";
import { DEAD_LETTER_ENABLE_KEY } from "#contract/keys/dead-letter-keys.ts";
import type { TopicRow } from "#contract/rows.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import type { BrokerContext } from "../context/context.ts";
import { adopted, askController } from "../context/controller-calls.ts";
import type { Author } from "./author.ts";

/** Why dead letters wait. `detail` is for the log. */
export interface Obstacle {
  readonly cause: DeadLetterCause;
  readonly detail?: string;
}

const CREATION_MS_MAX = 5000;

/** The dead-letter topic `name`, if the author may write dead letters to it now. */
export function findDestination(broker: BrokerContext, name: string, author: Author): TopicRow | Obstacle {
  const isAllowed = topicNameProblem(name) === null && name.startsWith(broker.config().deadLetterTopicPrefix);
  if (!isAllowed) return { cause: "TopicNameNotAllowed" };
  if (!author.may("WRITE", name)) return { cause: "WriteNotAuthorized" };
  const topic = broker.image.topicByName(name);
  if (topic === undefined) return { cause: "TopicMissing" };
  const { acceptsDeadLetters, isCompacted } = broker.topicConfig(topic);
  if (topic.mirror !== undefined) return { cause: "TopicMirrored" };
  if (!acceptsDeadLetters) return { cause: "TopicNotEnabled" };
  return isCompacted ? { cause: "TopicCompacted" } : topic;
}

/** Creates the missing dead-letter topic `name` with the brokers' defaults. Returns null if it exists afterwards. */
export async function createDestination(broker: BrokerContext, name: string, author: Author): Promise<Obstacle | null> {
  const { deadLetterAutoCreateEnable, numPartitions } = broker.config();
  if (!deadLetterAutoCreateEnable) return { cause: "TopicMissing" };
  if (!author.may("CREATE", name)) return { cause: "CreateNotAuthorized" };
  const charge = author.newQuotaCharge();
  if (charge?.mutates(numPartitions, { isStrict: true }) === false) {
    return { cause: "TopicMissing", detail: "the principal has exceeded its controller_mutation_rate" };
  }
  const config = { [DEAD_LETTER_ENABLE_KEY]: "true" };
  const topics = [{ name, partitionCount: -1, replicationFactor: -1, assignments: null, config }];
  const request = { kind: "createTopics", topics, validateOnly: false, requester: author.requester } as const;
  const response = await askController(broker, request, CREATION_MS_MAX);
  const { errorCode, errorMessage } = response.kind === "failed" ? response : response.topics[0]!;
  if (errorCode !== 0) charge?.refundMutations(numPartitions);
  if (errorCode !== 0 && errorCode !== kafkaErrors.TOPIC_ALREADY_EXISTS) {
    return { cause: "TopicMissing", detail: `cannot create the topic: ${errorMessage}` };
  }
  const exists = (): boolean => broker.image.topicByName(name) !== undefined;
  await adopted(broker, exists);
  return exists() ? null : { cause: "TopicMissing" };
}
