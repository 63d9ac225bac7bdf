import { findDue as original } from "../../../controller/healing/due-replicas.ts";

export * from "../../../controller/healing/due-replicas.ts";

export const findDue: typeof original = (state, circumstances) =>
  original(state, { ...circumstances, nowMs: circumstances.nowMs + 1000 });
