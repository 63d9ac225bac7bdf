import { expect, test } from "@jest/globals";
import { LastAttempts } from "./last-attempts.ts";
import { ShareSession } from "./share-sessions.ts";

test("a share session's epoch wraps from 2^31 - 1 to 1", () => {
  const session = new ShareSession({ group: "workers", memberId: "a" }, new LastAttempts("a"), () => {});
  session.epoch = 2 ** 31 - 2;
  session.nextEpoch();
  expect(session.epoch).toBe(2 ** 31 - 1);
  session.nextEpoch();
  expect(session.epoch).toBe(1);
});
