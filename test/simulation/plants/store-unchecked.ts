import type { withStoreChecks as original } from "../../../controller/machine/tiering/store-check.ts";

export * from "../../../controller/machine/tiering/store-check.ts";

export const withStoreChecks: typeof original = (_state, decision) => decision;
