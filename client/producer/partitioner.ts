import { murmur2 } from "#base/murmur2.ts";
import { type NewRecord, sentSizeOf } from "./new-record.ts";

/** Kafka's clients fill as much by default before records without a key go to another partition. */
const TURN_BYTES = 16 * 1024;

/**
 * Decides the partition of each record, as Java's clients do: by its key, and without one by turns. A turn lasts for
 * a batch, because brokers pay for each batch, whatever its size.
 */
export class Partitioner {
  #turn: number;

  /** @param firstTurn  Where records without a key begin; a whole number ≥ 0. */
  constructor(firstTurn: number) {
    this.#turn = firstTurn;
  }

  /**
   * Records by partition, in their order. Those without a key begin with another partition each time.
   * @param leaders  By partition; −1 without one: records without a key pass such a partition over, if others have one.
   */
  split(records: readonly NewRecord[], leaders: readonly number[]): Map<number, NewRecord[]> {
    const all = leaders.map((_, partition) => partition);
    const led = all.filter((partition) => (leaders[partition] ?? -1) >= 0);
    const among = led.length > 0 ? led : all;
    let turnBytes = TURN_BYTES;
    return Map.groupBy(records, (record) => {
      const { partition, key } = record;
      if (partition !== null) return partition;
      if (key !== null) return (murmur2(key) & 0x7fff_ffff) % leaders.length;
      if (turnBytes >= TURN_BYTES) {
        this.#turn++;
        turnBytes = 0;
      }
      turnBytes += sentSizeOf(record);
      return among[this.#turn % among.length] ?? 0;
    });
  }
}
