import { sleep } from "#base/clock.ts";
import { takeEndOffsets as original } from "../../../broker/backup/points/end-offsets.ts";
import type { RoundPeers } from "../../../broker/backup/points/round-peers.ts";

export * from "../../../broker/backup/points/end-offsets.ts";

const swapped: Readonly<Record<string, string>> = { offsets: "records", records: "offsets" };

export const takeEndOffsets: typeof original = (host, peers, plan) => {
  const askAll: RoundPeers["askAll"] = async (brokers, step, request) => {
    // A delay that the correct order tolerates.
    if (step === "records") await sleep(host.clock, 30);
    return await peers.askAll(brokers, (swapped[step] ?? step) as typeof step, request);
  };
  return original(host, { askAll } as RoundPeers, plan);
};
