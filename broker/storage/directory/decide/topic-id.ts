import type { TopicId } from "#base/ids.ts";

/**
 * Whether `found`, from a `partition.metadata`, is a damaged copy of the checkpointed topic id. Topic ids are random:
 * one that differs in most digits names another topic, whose records must not be served as this one's.
 */
export function isDamagedCopy(found: TopicId | null, { of }: { of: TopicId }): boolean {
  if (found === null) return true;
  let equalDigits = 0;
  for (let at = 0; at < of.length; at++) if (found[at] === of[at]) equalDigits++;
  return found !== of && equalDigits >= of.length / 2;
}
