import type { TopicRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { Change } from "../changes.ts";
import type { State } from "../state.ts";
import { usesStore } from "./store-location.ts";

/* The steps in the life of `TopicRow.tiering`. Each step starts a generation (docs/adr/0048). */

type Namer = Pick<State, "host" | "version">;

/**
 * The controller's incarnation is random, so no copy of the cluster chooses the same name. The counters never repeat
 * for one topic. They are decimal, so that "f" separates them.
 */
function generationName({ host, version }: Namer, { epoch, inherits }: Pick<TopicTiering, "epoch" | "inherits">) {
  return host.incarnation.slice(-16) + [version.controllerEpoch, epoch, inherits.length].join("f");
}

const named = (state: Namer, tiering: Omit<TopicTiering, "generation">): TopicTiering => ({
  ...tiering,
  generation: generationName(state, tiering),
  origin: state.host.storeIdentity,
});

export function withTieringEnabled(state: Namer, topic: TopicRow, location: string): TopicRow {
  const { epoch = 0, purges = [] } = topic.tiering ?? {};
  return { ...topic, tiering: named(state, { isEnabled: true, epoch, location, inherits: [], purges }) };
}

/**
 * Brokers tell a restored topic's own objects from its source's by their generation. The same controller may have named
 * the source's generation with the same counters, so the name also has the metadata's sequence.
 */
export function withRestoredTiering(state: Namer, topic: TopicRow, location: string): TopicRow {
  const tiering = withTieringEnabled(state, topic, location).tiering!;
  return { ...topic, tiering: { ...tiering, generation: `${tiering.generation}f${state.version.sequence}` } };
}

/** Inherited generations are not purged, because another cluster may still use them. */
export const purgesOf = (topic: TopicRow): readonly string[] =>
  usesStore(topic) ? [...topic.tiering!.purges, topic.tiering!.generation] : (topic.tiering?.purges ?? []);

export function withTieringDisabled(state: Namer, topic: TopicRow): TopicRow {
  const { epoch, location } = topic.tiering!;
  const purges = purgesOf(topic);
  return { ...topic, tiering: named(state, { isEnabled: false, epoch: epoch + 1, location, inherits: [], purges }) };
}

export function withNewGeneration(state: Namer, topic: TopicRow): TopicRow {
  const tiering = topic.tiering!;
  return { ...topic, tiering: named(state, { ...tiering, inherits: [tiering.generation, ...tiering.inherits] }) };
}

/**
 * A part of the takeover's commit, so that no broker of a copy ever sees the original's generation as its own.
 * A recovery may create the metadata store, whose identity is then unknown yet: `decideTieringReviewed` adds `origin`.
 * @param state  the state after the other changes of the takeover.
 */
export function generationsAtTakeover(state: State, { isRecovery }: { isRecovery: boolean }): Change[] {
  const changes: Change[] = [];
  for (const topic of state.topics.values()) {
    if (topic.tiering === undefined || !usesStore(topic)) continue;
    if (!isRecovery && topic.tiering.origin === state.host.storeIdentity) continue;
    const row = withNewGeneration(state, topic);
    const { origin: _, ...unbound } = row.tiering!;
    changes.push({ kind: "topic", row: isRecovery ? { ...row, tiering: unbound } : row });
  }
  return changes;
}
