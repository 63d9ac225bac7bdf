import type { MODES, TRAITS } from "../plan.ts";

type Need = (typeof MODES | typeof TRAITS)[number];

export interface InjectedBug {
  /** Also the name of the file beside this one. */
  readonly name: string;
  readonly replaces: string;
  /** A second module that would mask the bug, and the name of its replacement. */
  readonly also?: { readonly name: string; readonly replaces: string };
  /** What goes wrong with it, in a sentence. */
  readonly story: string;
  /** As for `--with`: seeds without these traits are skipped, and the other needs select the seeds' form. */
  readonly needs?: Need | readonly Need[];
  /** The simulation that is to find it, if not that of the whole cluster. */
  readonly program?: string;
}
