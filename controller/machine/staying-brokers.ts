import type { BrokerId } from "#base/ids.ts";
import { type State } from "./state.ts";

/** The number of brokers that are not draining. */
export const stayingCount = ({ brokers }: State): number =>
  brokers.values().reduce((count, { isDraining }) => count + (isDraining ? 0 : 1), 0);

/** Null, or why a partition with this many replicas would keep a drain from completing. */
export function drainConflict(state: State, replicationFactor: number): string | null {
  const staying = stayingCount(state);
  if (replicationFactor <= staying || staying === state.brokers.size) return null;
  const draining = [...state.brokers.values()].filter(({ isDraining }) => isDraining).map(({ id }) => id);
  const isReplacing = draining.some((id) => state.brokers.get(id)?.replacement !== undefined);
  const next = isReplacing ? "wait for the volume replacement" : "cancel the scale-down";
  return (
    `Replication factor ${replicationFactor} exceeds the ${staying} broker(s) that remain after broker ` +
    `${draining.sort((a, b) => a - b).join(", ")} is drained. Use fewer replicas, or ${next}.`
  );
}

/**
 * Null, or why one of these brokers cannot get a new replica, as "broker 3, which …". The operator deletes a volume
 * after it has seen the broker empty, so the broker must stay empty.
 */
export function unassignableBroker({ brokers }: State, ids: readonly BrokerId[]): string | null {
  const unknown = ids.find((id) => !brokers.has(id));
  if (unknown !== undefined) return `broker ${unknown}, which is not registered`;
  const replaced = ids.find((id) => brokers.get(id)?.replacement !== undefined);
  return replaced === undefined ? null : `broker ${replaced}, which is being drained for a volume replacement`;
}
