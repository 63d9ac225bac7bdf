import type { ProgramName } from "#testing/system-packages.ts";

/** One call of make. */
export interface Step {
  readonly target: string;
  readonly variables?: Readonly<Record<string, string | number>>;
  /** Distinguishes the steps of one target in the table. */
  readonly label?: string;
  /** The path prefixes of programs that the target's program selects by its arguments. */
  readonly programs?: readonly string[];
  /** The step runs beside the steps that follow it. It must not share ports or unfilled caches with them. */
  readonly inBackground?: true;
  /** The step gets only the CPU time that other steps leave idle, so it must not depend on real time. */
  readonly hasLowestPriority?: true;
  /** A target that runs after the step, also if the step fails or is interrupted. */
  readonly cleanup?: string;
}

/** `make ci`, or one part of `make nightly`. */
export interface Suite {
  readonly name: string;
  readonly needs: readonly ProgramName[];
  readonly steps: readonly Step[];
}

export const nameOf = ({ target, label }: Step): string => (label === undefined ? target : `${target} (${label})`);

export const argumentsOf = ({ target, variables = {} }: Step): string[] => [
  target,
  ...Object.entries(variables).map(([name, value]) => `${name}=${value}`),
];

/** The step as a shell command. */
export const commandOf = (step: Step): string =>
  ["make", ...argumentsOf(step).map((word) => word.replace(/=(.* .*)/, '="$1"'))].join(" ");
