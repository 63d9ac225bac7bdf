import { assert } from "#base/assert.ts";

/* What every finding advises: its steps in order, and what clients notice when an administrator takes them. */

export interface Step {
  /** What to do, with the precondition and the cost. */
  readonly text: string;
  /** Shell commands that perform the step. Empty if it needs a decision, or a fact that could not be read. */
  readonly commands: readonly string[];
  /** What the commands need. The report prints each note once. */
  readonly note?: string;
}

export interface ClientEffect {
  readonly kind: "none" | "latency" | "rollingRestart" | "dataMovement" | "disconnect" | "dependsOnCause";
  readonly text: string;
  /** The operator restarts the brokers one at a time. */
  readonly rollsBrokers?: true;
}

export interface Fix {
  readonly steps: readonly Step[];
  readonly clientEffect: ClientEffect;
}

export const NO_EFFECT: ClientEffect = { kind: "none", text: "No effect." };
export const ROLLING_RESTART: ClientEffect = {
  kind: "rollingRestart",
  text: "A rolling restart: clients see leader changes, and retry.",
  rollsBrokers: true,
};
export const DATA_MOVEMENT: ClientEffect = {
  kind: "dataMovement",
  text: "Replicas are copied between brokers: clients see leader changes, and may be slower meanwhile.",
};
export const LOCAL_RESTART: ClientEffect = {
  kind: "disconnect",
  text: "All brokers stop at once, so clients are disconnected until the cluster has restarted.",
};
export const DEPENDS_ON_CAUSE: ClientEffect = {
  kind: "dependsOnCause",
  text: "Depends on the cause; the diagnosis itself has no effect.",
};

/** A step without a command. */
export const manual = (text: string): Step => ({ text, commands: [] });

/** A text stands for a step without a command. */
export function fixOf(clientEffect: ClientEffect, ...steps: readonly (Step | string)[]): Fix {
  assert(steps.length > 0, "a fix has a step");
  return { steps: steps.map((step) => (typeof step === "string" ? manual(step) : step)), clientEffect };
}

/** The whole fix in one line. */
export function fixText({ steps, clientEffect }: Fix): string {
  const parts = steps.flatMap(({ text, commands }) => [text, ...commands.map((command) => `Run \`${command}\`.`)]);
  return [...parts, `Clients: ${clientEffect.text}`].join(" ");
}
