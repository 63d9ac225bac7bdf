/** The records of a partition that a group can still read. Deleted records are not counted. */
export function partitionLag(committed: bigint, log: { readonly beginning: bigint; readonly end: bigint }): bigint {
  const next = committed > log.beginning ? committed : log.beginning;
  return log.end > next ? log.end - next : 0n;
}
