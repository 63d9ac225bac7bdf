import type { Trial } from "./trial.ts";

const LOAD_MS = 15_000;
/** The followers catch up within this time from the start of the load. */
export const BULK_LOAD_MS = 25_000;
/** Far below any rate that makes a broker busy by its traffic alone. Low rates also keep the run cheap. */
const RATES_BYTES_PER_SECOND = [250_000, 1_000_000];
/** The producer's rate, as a multiple of a link's rate. */
const OVERLOADS = [1.2, 1.5];
const RECORD_BYTES = 16_000;
/** A batch has one to eight records. */
const BATCH_BYTES = 4.5 * RECORD_BYTES;

/** Limits the rate of all links between brokers, and writes to one partition faster than its followers can copy. */
export function startBulkLoad({ cluster, client, plan, random }: Trial, acks: 1 | -1): void {
  const { brokers, network, scheduler } = cluster;
  const bytesPerSecond = random.pick(RATES_BYTES_PER_SECOND);
  const ways = brokers.flatMap(({ host: from }) => brokers.map(({ host: to }) => ({ from, to })));
  network.limitRate(ways, bytesPerSecond);
  const producer = client.addProducer(plan.topic, {
    acks,
    isIdempotent: acks === -1,
    partitionCount: 1,
    paddingBytes: RECORD_BYTES,
    intervalMs: (1000 * BATCH_BYTES) / (random.pick(OVERLOADS) * bytesPerSecond),
  });
  scheduler.after(LOAD_MS * 1000, null, () => producer.stop());
}
