import type { highWatermarkMembers as original } from "../../../broker/replication/leader/high-watermark.ts";

export * from "../../../broker/replication/leader/high-watermark.ts";

export const highWatermarkMembers: typeof original = (state) => state.isr;
