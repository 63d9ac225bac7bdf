/** Why consumers with read_committed do not get a record. */
export const TRANSACTION_NOTES = {
  aborted: "This record's transaction was aborted. Consumers with read_committed do not get it.",
  pending: "A transaction is still open at or before this offset. Consumers with read_committed wait for its end.",
} as const;
