import { topicIdText } from "#base/topic-id-text.ts";
import type { DropReason } from "#contract/dead-letter-headers.ts";
import type { TopicRow } from "#contract/rows.ts";
import { isLimitedByBudget, isOverBudget } from "#contract/tenant-storage.ts";
import type { BrokerContext } from "../context/context.ts";
import type { DeadLetterSource } from "../groups/share/delivery/dead-letter-queue.ts";
import { budgetWaitMs, chargeBudget } from "../quotas/storage-budget.ts";
import { Author, type Throttles } from "./author.ts";
import { copyContents } from "./copy-contents.ts";
import { createDestination, findDestination, type Obstacle } from "./destination.ts";
import { LetterBatch } from "./letter-batch.ts";
import { FORMS, type LetterForm } from "./letter-contents.ts";
import { produceLetters } from "./produce-letters.ts";

/** Bounds the time for which one batch blocks the event loop. */
const LETTERS_MAX = 500;

interface Attempt {
  readonly author: Author;
  readonly source: DeadLetterSource;
  readonly sourceTopic: string;
  readonly topic: TopicRow;
  readonly lane: string;
  readonly copies: boolean;
  /** Why the letters have no contents although the group asks for them. */
  readonly dropReason: DropReason | null;
  readonly lettersMax: number;
  readonly forms: readonly LetterForm[];
}

/** Writes one batch of the source's dead letters, and then archives their records. Returns the number of letters. */
export async function writeLetters(
  broker: BrokerContext,
  source: DeadLetterSource,
  { lane, throttles }: { readonly lane: string; readonly throttles: Throttles },
): Promise<number | Obstacle> {
  const { group, topicId } = source.key;
  const { shareDeadLetterTopic: name, shareDeadLetterCopyEnable } = broker.groupConfig(group);
  const sourceTopic = broker.image.topic(topicId)?.name;
  if (sourceTopic === undefined) return { cause: "SourceUnreadable", detail: "the source topic is unknown" };
  // A record of the dead-letter topic is in that topic already, and its letter would be delivered to the group again.
  if (name === "" || name === sourceTopic) {
    source.archive(source.awaitingLetters);
    return 0;
  }
  const author = new Author(broker, group, throttles);
  const topic = findDestination(broker, name, author);
  if ("cause" in topic)
    return topic.cause === "TopicMissing" ? ((await createDestination(broker, name, author)) ?? 0) : topic;
  if (author.isThrottled) return { cause: "QuotaExceeded" };
  const isHeld = isOverBudget(topic) || (isLimitedByBudget(topic) && budgetWaitMs(broker.quotas, topic) > 0);
  if (isHeld) return { cause: "StorageBudget" };
  const copies = shareDeadLetterCopyEnable && author.may("READ", sourceTopic);
  return writeBatch(broker, {
    author,
    source,
    sourceTopic,
    topic,
    lane,
    copies,
    dropReason: shareDeadLetterCopyEnable && !copies ? "ReadNotAuthorized" : null,
    lettersMax: LETTERS_MAX,
    forms: FORMS,
  });
}

async function writeBatch(broker: BrokerContext, attempt: Attempt): Promise<number | Obstacle> {
  const { author, source, sourceTopic, topic, lane, copies, lettersMax, forms } = attempt;
  const { group, topicId, partition } = source.key;
  const { maxMessageBytes, segmentBytes, recordBytesMax } = broker.topicConfig(topic);
  const letters = new LetterBatch(
    source.awaitingLetters,
    { topic: sourceTopic, topicId: topicIdText(topicId), partition, group, nowMs: Math.floor(broker.clock.now()) },
    { batchBytesMax: Math.min(maxMessageBytes, segmentBytes), recordBytesMax, lettersMax, forms },
  );
  if (copies) {
    const unreadable = await copyContents(letters, { replica: source.replica, slices: broker.slices });
    if (unreadable !== null) return unreadable;
  } else letters.addHeadersBelow(Number.POSITIVE_INFINITY, attempt.dropReason);
  if (letters.count === 0) return 0;
  const records = letters.bytes();
  const obstacle = await produceLetters(broker, { topic, partition: partition % topic.partitionCount, records, lane });
  if (obstacle === null) {
    source.archive(letters.ranges);
    author.onProduced(records.length);
    if (isLimitedByBudget(topic)) chargeBudget(broker.quotas, topic, records.length);
    return letters.count;
  }
  // The topic's `compression.type` can enlarge a batch of incompressible records.
  if (obstacle.isTooLarge !== true) return obstacle;
  if (letters.count > 1) return writeBatch(broker, { ...attempt, lettersMax: letters.count >> 1 });
  if (!copies || forms.length === 1) return obstacle;
  return writeBatch(broker, { ...attempt, lettersMax: 1, forms: forms.slice(1) });
}
