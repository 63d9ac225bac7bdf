import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { ChangeRequest, inDoubt } from "../../../client/admin/change-request.ts";
import { KafkaError } from "../../../client/errors.ts";
import { CHANGE_HEADER } from "../../api/changes.ts";
import { ProblemError } from "../../api/problem.ts";
import { needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";
import { TestConsoles, testRoute } from "../testing/test-consoles.ts";
import { ChangeLog, CHANGES_MAX, OUTCOME_BYTES_MAX, OUTCOME_RETENTION_MS } from "./change-log.ts";

let consoles: TestConsoles;
beforeEach(() => {
  consoles = new TestConsoles();
});
afterEach(() => consoles.close());

const withId = (id: string) => ({ headers: { [CHANGE_HEADER]: id } });
const refused = (code: number) => new TidemarkError("REFUSED", "no", { cause: new KafkaError(code) });

test("a change runs once for each id, and not at all after it was reported as missing", async () => {
  let runs = 0;
  const client = await consoles.session([testRoute("change", "count", async () => ++runs)]);
  const count = async (id: string) => (await client.call("count", {}, withId(id))).body;
  const outcome = async (id: string) => (await client.call("changes.outcome", { id })).body;
  expect(await Promise.all([count("a"), count("a")])).toEqual([1, 1]);
  expect([await outcome("a"), await outcome("late")]).toEqual([{ output: 1 }, null]);
  expect(await count("late")).toMatchObject({ message: expect.stringContaining("nothing was changed") });
  expect(await count("b")).toBe(2);
});

test("the outcome of a forgotten change is unknown", async () => {
  const log = new ChangeLog(consoles.clock);
  for (let id = 0; id <= CHANGES_MAX; id++) await log.once(String(id), async () => ({ output: id }));
  expect(await log.outcomeOf("1")).toEqual({ output: 1 });
  expect(await log.outcomeOf("0")).toMatchObject({ problem: { kind: "unknown-outcome" } });
});

test("an old or large outcome is dropped, and its change does not run again", async () => {
  const log = new ChangeLog(consoles.clock);
  const [unknown, large] = [{ problem: { kind: "unknown-outcome" } }, { output: "x".repeat(OUTCOME_BYTES_MAX) }];
  await log.once("old", async () => ({ output: "password" }));
  expect(await log.once("large", async () => large)).toEqual(large);
  expect(await log.outcomeOf("large")).toMatchObject(unknown);
  await consoles.clock.advance(OUTCOME_RETENTION_MS);
  expect(await log.once("old", async () => ({ output: "again" }))).toMatchObject(unknown);
});

async function rejectedRetry(): Promise<void> {
  const request = new ChangeRequest({});
  for (let attempt = 0; attempt < 2; attempt++) request.body(0);
  const sending = Promise.reject(refused(kafkaErrors.TOPIC_ALREADY_EXISTS));
  await request.settle(sending, { TOPIC_ALREADY_EXISTS: () => "unknown" });
}

const failing = (error: Error) => (): Promise<void> => Promise.reject(error);

function deniedRetry(): Promise<void> {
  const denial = inDoubt(refused(kafkaErrors.GROUP_AUTHORIZATION_FAILED));
  const viewer = { principal: "User:a", console: { options: { commandOptions: [] } } } as unknown as Viewer;
  return needing(viewer, [{ operation: "READ", resource: "group", name: "g" }], failing(denial));
}

test.each([
  ["a broker that does not respond", "unknown-outcome", failing(new TidemarkError("PEER_UNREACHABLE", "no"))],
  ["a timeout on the broker", "unknown-outcome", failing(refused(kafkaErrors.REQUEST_TIMED_OUT))],
  ["a rejection that the first attempt may have caused", "unknown-outcome", rejectedRetry],
  ["the denial of a retry", "unknown-outcome", deniedRetry],
  ["a bug", "unknown-outcome", failing(new TypeError("no"))],
  ["a rejection", "invalid", failing(refused(kafkaErrors.INVALID_CONFIG))],
  ["a failure before sending", "unavailable", failing(new ProblemError({ kind: "unavailable", message: "no" }))],
])("after %s, the problem of a change is %s", async (_, kind, handle) => {
  const client = await consoles.session([testRoute("change", "fail", handle)]);
  expect((await client.call("fail", {}, withId("a"))).body).toMatchObject({ kind });
  expect((await client.call("changes.outcome", { id: "a" })).body).toMatchObject({ problem: { kind } });
});
