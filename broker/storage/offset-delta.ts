/** Batches and index entries store an offset as an int32, relative to the base offset of the batch or segment. */
export const OFFSET_DELTA_MAX = 2 ** 31 - 1;
