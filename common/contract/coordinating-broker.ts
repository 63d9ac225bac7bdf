import type { BrokerId } from "../base/ids.ts";
import type { BrokerRow } from "./rows.ts";

/**
 * The broker that purges objects, and coordinates backup and restore: the unfenced broker with the lowest id. A demoted
 * broker has that role only if no other broker runs.
 */
export function coordinatingBrokerOf(brokers: Iterable<BrokerRow>): BrokerId | undefined {
  const unfenced = [...brokers].filter(({ isFenced }) => !isFenced).sort((a, b) => a.id - b.id);
  return (unfenced.find(({ demotion }) => demotion === undefined) ?? unfenced[0])?.id;
}
