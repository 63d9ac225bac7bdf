import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { bytes, int16 } from "../schema.ts";

/*
 * BackupRound: one step towards a restore point, from the backup coordinator to a broker. Tidemark's own API, between
 * brokers only. The messages are JSON, because they carry entries of a restore point
 * (broker/backup/points/round-messages.ts).
 */

const request = { message: bytes };

const response = { errorCode: int16, message: bytes };

export type BackupRoundRequest = Infer<typeof request>;
export type BackupRoundResponse = Draft<typeof response>;

export const backupRound = defineApi({
  key: 32_005,
  name: "BackupRound",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
