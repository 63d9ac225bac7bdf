import path from "node:path";
import { type Clock, sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { type ControllerAt, controllerStanding } from "../local/controller-client.ts";
import type { LocalOptions } from "./local-options.ts";

const POLL_INTERVAL_MS = 15;
const WAIT_NOTICE_MS = 10_000;

/** What the steps of a start use of the cluster that is starting. */
export interface ClusterLinks {
  readonly clock: Clock;
  controller(): ControllerAt;
  isStopping(): boolean;
  say(line: string): void;
}

/**
 * Resolves once the current process of every broker is registered, or the cluster stops.
 * @param members  the controller has the id null.
 * @throws TidemarkError REFUSED if the controller is blocked.
 */
export async function whenRegistered(
  members: readonly { readonly id: number | null; readonly incarnation: string | null }[],
  { folder, recoverCommand }: LocalOptions,
  { clock, controller, isStopping, say }: ClusterLinks,
): Promise<void> {
  let heardMs = clock.monotonic();
  while (!isStopping()) {
    const status = await controllerStanding(controller());
    if (status?.condition === "blocked") {
      const says = `the controller is halted: ${status.reason ?? "its metadata is older than that of the brokers"}`;
      const remedy = `restore ${path.join(folder, "controller")}, or start with --recover: \`${recoverCommand}\``;
      throw new TidemarkError("REFUSED", `${says}; ${remedy}`);
    }
    // After a restart the controller first knows the broker's earlier process, which may not count as lost yet.
    const up = new Set<string>(status?.brokers.filter(({ isFenced }) => !isFenced).map((one) => one.incarnation));
    const missing = members.filter(
      ({ id, incarnation }) => incarnation === null || (id !== null && !up.has(incarnation)),
    );
    if (missing.length === 0) return;
    if (clock.monotonic() - heardMs >= WAIT_NOTICE_MS) {
      heardMs = clock.monotonic();
      const brokers = missing.flatMap(({ id }) => (id === null ? [] : `broker ${id}`)).join(", ");
      const who = status === null ? "the controller" : brokers;
      const why = status?.condition === "recovering" ? ` (the controller ${status.reason})` : "";
      say(`still waiting for ${who}${why}; logs are in ${path.join(folder, "logs")}`);
    }
    await sleep(clock, POLL_INTERVAL_MS);
  }
}
