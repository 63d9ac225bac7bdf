/* What backup.tar.gz has. */

/** Not tiered, with history and a tail. A committed, an aborted and an open transaction follow its records. */
export const TOPIC = "orders";
export const TIERED_TOPIC = "events";
/** A restore of `TOPIC` with its open transaction. It ends with the marker that makes replicas forget producers. */
export const RESTORED_TOPIC = "orders-restored";
export const GROUP = "readers";
export const OPEN_ID = "open-1";
/** Of the restore point before the transactions. */
export const PIN = "before";
export const LINES = Array.from({ length: 40 }, (_, index) => `key:${String(index).padEnd(100, ".")}`);
