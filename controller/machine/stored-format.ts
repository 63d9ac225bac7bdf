/*
 * The format of stored changes, snapshots and MetadataShards. Formats differ only in the kinds of rows that they may
 * have, so one reader reads all. Raise the format only if the previous release would misread what is stored: that
 * release rejects a higher format, which prevents a rollback.
 */

export const FIRST_FORMAT = 1;
/** Every write has this format. */
export const STORED_FORMAT = 9;

export const isKnownFormat = (format: number): boolean => format >= FIRST_FORMAT && format <= STORED_FORMAT;
