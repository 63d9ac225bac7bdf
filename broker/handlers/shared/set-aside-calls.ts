import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { Operation } from "#contract/acls.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Copy, SetAsideRecords } from "../../set-aside/set-aside-records.ts";
import type { Call } from "../handler.ts";
import { clusterDenial } from "./cluster-authorization.ts";

export const SUCCESS: Outcome = { errorCode: kafkaErrors.NONE, errorMessage: null };
export const NO_COPY: Outcome = {
  errorCode: kafkaErrors.RESOURCE_NOT_FOUND,
  errorMessage: "The broker does not have these set-aside records; they may have been released.",
};
const TOPIC_DENIED: Outcome = { errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED, errorMessage: null };

/** The name of a copy's topic, or its id if the metadata does not have the topic. */
export const topicOf = ({ topicId }: Copy, { image }: BrokerContext): string => image.topic(topicId)?.name ?? topicId;

/** Authorizes `operation` on the topic, and runs `use` with the requested copy. A disk error becomes an outcome. */
export async function withCopy<Result extends Outcome>(
  { broker, call, operation }: { broker: BrokerContext; call: Call<unknown>; operation: Operation },
  { topic, id }: { topic: string; id: string },
  use: (setAside: SetAsideRecords, copy: Copy) => Promise<Result>,
): Promise<Result | Outcome> {
  if (!call.may(operation, "TOPIC", topic)) return TOPIC_DENIED;
  const { setAside, image } = broker;
  const copy = setAside?.copies.find((one) => one.id === id && topicOf(one, broker) === topic);
  if (setAside === null || copy === undefined) return NO_COPY;
  // Without the topic's name, its ACLs are unknown.
  const denial = image.topic(copy.topicId) === undefined ? clusterDenial(call, "ALTER") : null;
  try {
    return denial ?? (await use(setAside, copy));
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return { errorCode: kafkaErrors.KAFKA_STORAGE_ERROR, errorMessage: error.message };
  }
}
