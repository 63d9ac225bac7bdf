import { takeEndOffsets as original } from "../../../broker/backup/points/end-offsets.ts";
import type { RoundPeers } from "../../../broker/backup/points/round-peers.ts";

export * from "../../../broker/backup/points/end-offsets.ts";

const swapped: Readonly<Record<string, string>> = { offsets: "records", records: "offsets" };

export const takeEndOffsets: typeof original = (host, peers, plan) => {
  const askAll: RoundPeers["askAll"] = (brokers, step, request) =>
    peers.askAll(brokers, (swapped[step] ?? step) as typeof step, request);
  return original(host, { askAll } as RoundPeers, plan);
};
