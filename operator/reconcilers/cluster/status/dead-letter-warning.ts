import { combinedWaits, describeDeadLetterWait } from "#contract/dead-letters.ts";
import type { BrokerOverview } from "../../../ports/cluster-overview.ts";

const NAMED_MAX = 3;

/** Says why dead letters wait; null if none do. */
export function deadLetterWarning(reports: readonly Pick<BrokerOverview, "waitingDeadLetters">[]): string | null {
  const waits = combinedWaits(reports.flatMap(({ waitingDeadLetters = [] }) => waitingDeadLetters));
  if (waits.length === 0) return null;
  const sentences = waits.map((wait) => `The ${describeDeadLetterWait(wait)}.`).sort();
  return sentences.slice(0, NAMED_MAX).join(" ") + (waits.length > NAMED_MAX ? " Other dead letters wait too." : "");
}
