/**
 * The bytes that a reassignment copies in total, and those that are left. Both are null unless the leader has reported
 * its size and every new replica's broker is up. A running broker that reports no size has not created the log yet.
 */
export function copyProgress(
  { leader, adding }: { leader: number; adding: readonly number[] },
  { sizeOn, isUp }: { sizeOn(broker: number): number | undefined; isUp(broker: number): boolean },
): { totalBytes: number | null; missingBytes: number | null } {
  const leaderBytes = sizeOn(leader);
  if (leaderBytes === undefined || !adding.every(isUp)) return { totalBytes: null, missingBytes: null };
  const missingBytes = adding.reduce((sum, broker) => sum + Math.max(0, leaderBytes - (sizeOn(broker) ?? 0)), 0);
  return { totalBytes: leaderBytes * adding.length, missingBytes };
}
