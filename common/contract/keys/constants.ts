/** Java's Long.MAX_VALUE. It is a string because a JavaScript number cannot represent it. */
export const LONG_MAX = "9223372036854775807";
export const INT_MAX = 2 ** 31 - 1;
/** The maximum length of a Java array. */
export const RECORD_BYTES_MAX = INT_MAX - 8;
export const HOUR_MS = 3_600_000;
export const MINUTE_MS = 60_000;
/** The default of `message.timestamp.after.max.ms`. */
export const TIMESTAMP_AFTER_MAX_MS = HOUR_MS;
