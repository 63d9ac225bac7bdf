import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { MirrorOutcome } from "#contract/mirror.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";

export const accepted = (topicId: TopicId = NO_TOPIC_ID): MirrorOutcome => ({
  topicId,
  errorCode: kafkaErrors.NONE,
  errorMessage: null,
});

export const rejected = (errorCode: number, errorMessage: string | null, topicId = NO_TOPIC_ID): MirrorOutcome => ({
  topicId,
  errorCode,
  errorMessage,
});

export const responded = (changes: readonly Change[], results: readonly MirrorOutcome[]): Decision =>
  decided(changes, { kind: "admin", response: { kind: "alterMirror", results } });
