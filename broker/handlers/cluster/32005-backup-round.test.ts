import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { backupRound } from "#protocol/apis/32005-backup-round.ts";

test("BackupRound is denied to clients, also on a cluster without ACLs", async () => {
  const { errorCode } = await new TestBroker().connect().request(backupRound, 0, { message: Buffer.from("{}") });
  expect(errorCode).toBe(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
});
