import { isSameSummary } from "#contract/set-aside.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/** The report is stored, so that a scale-down also spares the disk of a broker that is down. */
export function decideSetAsideReported(
  state: State,
  { broker: id, epoch, summary }: Extract<Event, { kind: "setAsideReported" }>,
): Decision {
  const record = state.brokers.get(id);
  if (record === undefined || record.epoch !== epoch || isSameSummary(record.setAside, summary)) return decided([]);
  const { setAside: _, ...others } = record;
  return decided([{ kind: "broker", broker: summary === undefined ? others : { ...others, setAside: summary } }]);
}
