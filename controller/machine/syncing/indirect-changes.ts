import { apply } from "../apply.ts";
import type { Change } from "../changes.ts";
import type { Decision } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { loosenedRows } from "./loosened-rows.ts";
import { revisedStateTopics } from "./state-topics.ts";

/*
 * A decision can start or end the syncing of topics that it does not name: the state topics follow the user topics,
 * and the default follows the brokers' versions (common/contract/sync-default.ts).
 */

const SETTING_KINDS: ReadonlySet<Change["kind"]> = new Set([
  "topic",
  "topicDeleted",
  "brokerConfig",
  "broker",
  "brokerRemoved",
]);

/** Decides an event, revises the state topics in its last commit, and clears `synced` in an earlier one. */
export function decideWithSyncing(
  state: State,
  event: Event,
  decide: (state: State, event: Event) => Decision,
): Decision {
  const decision = decide(state, event);
  const settings = decision.commits.flatMap((changes) => changes.filter(({ kind }) => SETTING_KINDS.has(kind)));
  // `circumstancesChanged` follows a takeover and a new static configuration.
  if (settings.length === 0 && event.kind !== "circumstancesChanged") return decision;
  const revised = revisedStateTopics(apply(state, settings, state.version));
  const rows = revised.map((row): Change => ({ kind: "topic", row }));
  const after = apply(state, [...settings, ...rows], state.version);
  const affected = after.defaults === state.defaults ? revised : [...after.topics.values()];
  if (affected.length === 0) return decision;
  const withRows = ({ commits, answer }: Decision): Decision => ({
    commits: [...commits.slice(0, -1), [...(commits.at(-1) ?? []), ...rows]].filter(({ length }) => length > 0),
    answer,
  });
  const last = decision.commits.at(-1) ?? [];
  if (last.some(({ kind }) => kind === "partition")) {
    // The last commit may change the same partitions, so the decision must start from their new epochs.
    const loosened = loosenedRows(affected, { before: state, after });
    if (loosened.length === 0) return withRows(decision);
    const { commits, answer } = decide(apply(state, loosened, state.version), event);
    return withRows({ commits: [loosened, ...commits], answer });
  }
  // A restart is judged while `synced` still holds, so a broker that returns as 0.7.0 after a power loss is whole.
  const earlier = decision.commits.slice(0, -1);
  const loosened = loosenedRows(affected, { before: apply(state, earlier.flat(), state.version), after });
  return withRows({ commits: [...earlier, loosened, last], answer: decision.answer });
}
