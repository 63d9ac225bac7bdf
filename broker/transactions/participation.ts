/** Partitions to which a producer writes in its open transaction. */
export interface Participation {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
  /** Partitions that the transaction does not have yet are added to it, as version 2 of the protocol says. */
  readonly mayAdd: boolean;
}

/** Asks the coordinator of the transaction. Kafka's code for each partition, in their order; 0: it takes part. */
export type TakePart = (participation: Participation) => Promise<readonly number[]>;
