import type { Context, Extent, Pair } from "../figures/context.ts";
import type { System } from "../../test/harness/systems/system.ts";
import type { FigureId } from "./result.ts";

export interface StageContext extends Context {
  /** Stores the value of one round. */
  readonly record: (id: FigureId, of: { readonly system: Pick<System, "name"> }, value: number) => void;
}

export interface Stage {
  readonly name: string;
  /** The stage starts clusters itself, and the shared clusters are stopped before it. */
  readonly hasOwnClusters?: true;
  /** The stage shares its clusters only with the stages that have the same number. */
  readonly pair?: number;
  /** The planned duration. Time that a stage does not use goes to the next one. */
  readonly seconds: number;
  /** The part of the stage's time that is kept for its measured rounds. */
  readonly measuredSeconds: number;
  readonly times: Pick<Extent, "clientWarmUpMs" | "windowMs">;
  run(context: StageContext, pairs: readonly Pair[]): Promise<void>;
}
