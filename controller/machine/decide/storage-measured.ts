import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { revisedBudgets } from "../storage-budget.ts";

/** Stores the verdicts of the tenants' storage budgets, and removes those of tenants that no longer have a budget. */
export const decideStorageMeasured = (
  state: State,
  { samples }: Extract<Event, { kind: "storageMeasured" }>,
): Decision => decided(revisedBudgets(state, samples).map((row): Change => ({ kind: "topic", row })));
