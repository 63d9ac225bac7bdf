/* Requests that change the cluster. Each has an id, so that it runs once and its outcome can be requested later. */
import type { Problem } from "./problem.ts";

export type ChangeName =
  | "access.addAcls"
  | "access.changeQuotas"
  | "access.deleteUser"
  | "access.removeAcl"
  | "access.setPassword"
  | "brokers.elect"
  | "groups.delete"
  | "groups.reset"
  | "records.produce"
  | "records.resend"
  | "settings.change"
  | "topics.create"
  | "topics.delete"
  | "topics.grow"
  | "transactions.abort"
  | "transactions.abortHanging";

/** Carries the id that the browser has chosen for a change. */
export const CHANGE_HEADER = "x-tidemark-change";

export type ChangeOutcome = { readonly output: unknown } | { readonly status: number; readonly problem: Problem };

export const unknownOutcome = (reason: string): Problem => ({
  kind: "unknown-outcome",
  message: `the outcome is unknown: ${reason}`,
});

export interface ChangesApi {
  /** Waits for a change in progress. Null if the change has not arrived; the server then rejects it if it does. */
  "changes.outcome": { input: { id: string }; output: ChangeOutcome | null };
}
