import type { countsLogEnd as original } from "../../../broker/replication/leader/progress.ts";

export * from "../../../broker/replication/leader/progress.ts";

export const countsLogEnd: typeof original = (ack, context) => ack.logEnd <= context.logEnd;
