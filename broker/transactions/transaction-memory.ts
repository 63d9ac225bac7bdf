import { stringBytes } from "../client-state/state-kinds.ts";
import type { Transaction } from "./transaction-state.ts";

/** An estimate of the memory of a transactional id, besides the partitions of its transaction. */
export const idBytes = (transactionalId: string): number => 330 + stringBytes(transactionalId);

/** An estimate of the memory of a transaction's partitions, and of the markers that its state lists. */
export function partitionsBytes(transaction: Transaction | null): number {
  let bytes = (transaction?.writtenMarkers?.length ?? 0) * 150;
  for (const [topic, { size }] of transaction?.partitions ?? []) bytes += 400 + stringBytes(topic) + size * 60;
  return bytes;
}
