import type { Offset } from "#base/ids.ts";
import { mayJoinIsr as original } from "../../../broker/replication/leader/isr-state.ts";

export * from "../../../broker/replication/leader/isr-state.ts";

export const mayJoinIsr: typeof original = (candidate, { highWatermark }) =>
  original({ ...candidate, isLagging: false }, { highWatermark, epochStart: 0 as Offset });
