export * from "#protocol/records/record-batch.ts";

export const isSourceGap = (): boolean => false;
