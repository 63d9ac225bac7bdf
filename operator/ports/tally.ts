/** Some partitions: how many, and the first few for a message. */
export interface Tally {
  readonly count: number;
  /** In a cluster orders-3, in a topic 3. */
  readonly names: readonly string[];
}
