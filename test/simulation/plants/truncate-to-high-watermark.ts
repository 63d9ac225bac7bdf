import type { truncationPoint as original } from "../../../broker/replication/follower/truncation.ts";

export const truncationPoint: typeof original = (follower) => ({ offset: follower.highWatermark, isLoss: false });
