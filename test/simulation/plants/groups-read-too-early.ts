import type { isReadyToRead as original } from "../../../broker/coordination/coordinator-replica.ts";

export * from "../../../broker/coordination/coordinator-replica.ts";

export const isReadyToRead: typeof original = (replica, epoch) =>
  replica.term?.epoch === epoch && replica.term.may("write");
