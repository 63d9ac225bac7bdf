import { backlogOf as original } from "../../../broker/remote/upload/backlog.ts";

export * from "../../../broker/remote/upload/backlog.ts";

export const backlogOf: typeof original = ({ log, config, highWatermark }, options) =>
  original({ log, config, lastStableOffset: highWatermark } as Parameters<typeof original>[0], options);
