import { can, MIRRORING } from "#contract/abilities.ts";
import type { Registration } from "#contract/control.ts";
import type { State } from "../state.ts";

/*
 * A broker without mirroring would accept writes to a mirrored topic. So a topic is mirrored only when every broker has
 * the ability, and while one is mirrored no other broker registers. Both are decided in one queue.
 */

/** Why no topic can be mirrored yet; null if one can. */
export function mirroringObstacle({ brokers }: State): string | null {
  const old = brokers.values().find((broker) => !can(broker, MIRRORING));
  if (old === undefined) return null;
  return `Broker ${old.id} runs a version without mirroring: upgrade the broker, or remove it if it no longer exists.`;
}

/** Why the broker must not join; null if it may. */
export function mirroringMismatch({ topics }: State, registration: Registration): string | null {
  if (can(registration, MIRRORING)) return null;
  const mirrored = topics.values().find(({ mirror }) => mirror !== undefined);
  if (mirrored === undefined) return null;
  const has = `broker ${registration.brokerId} runs a version without mirroring`;
  return `${has}, but topic ${mirrored.name} is mirrored; upgrade the broker, or promote or delete mirrored topics`;
}
