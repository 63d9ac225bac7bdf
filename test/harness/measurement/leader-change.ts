import { kafkaErrors } from "#base/error-codes.ts";

/** Leaders that keep changing indicate a bug in the brokers, not a stall of the machine. */
const ATTEMPTS_MAX = 3;

class LeaderChange extends Error {}

/** The error for a failed request of a load, which keeps its connections to the first leaders. */
export const requestError = (message: string, code: number): Error =>
  code === kafkaErrors.NOT_LEADER_OR_FOLLOWER ? new LeaderChange(message) : new Error(message);

/**
 * Repeats a measurement during which a leader changed, as it does when the machine stalls a broker for its session
 * timeout. A load that followed the new leader would measure the failover and the catch-up too.
 */
export async function withStableLeaders<T>(measure: () => Promise<T>, onDiscard: (error: Error) => void): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await measure();
    } catch (error) {
      // A wait for the first record of a partition has the request's error as its cause.
      const change = [error, (error as Error).cause].find((one) => one instanceof LeaderChange);
      if (change === undefined || attempt === ATTEMPTS_MAX) throw error;
      onDiscard(change);
    }
  }
}
