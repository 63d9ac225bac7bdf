import { closingMarkers as original } from "../../../broker/replication/producers/closing-markers.ts";

export * from "../../../broker/replication/producers/closing-markers.ts";

export const closingMarkers: typeof original = (producers, nowMs) => original(producers, nowMs).slice(0, -1);
