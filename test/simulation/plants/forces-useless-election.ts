import type { canReplace as original } from "../../../controller/machine/demotion/demoted-rows.ts";

export * from "../../../controller/machine/demotion/demoted-rows.ts";

export const canReplace: typeof original = () => true;
