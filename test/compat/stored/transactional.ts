/** What transactional.tar.gz has. */
export const TOPIC = "orders";
export const GROUP = "readers";
/** The id whose transaction is open. */
export const OPEN_ID = "open-1";
