import { degradationVerdict as original } from "../../../controller/machine/demotion/verdict.ts";

export * from "../../../controller/machine/demotion/verdict.ts";

export const degradationVerdict: typeof original = (observations) => ({
  suspects: original(observations).suspects.slice(0, 1),
  doubt: null,
});
