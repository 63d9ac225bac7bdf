import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { AclRow } from "#contract/acls.ts";
import type { CpuProfiler } from "#ports/cpu-profiler.ts";
import { type ProfileBrokerRequest, profileBroker } from "#protocol/apis/32060-profile-broker.ts";
import { TestBroker } from "../../testing/test-broker.ts";

const { NONE, CLUSTER_AUTHORIZATION_FAILED: DENIED, INVALID_REQUEST, POLICY_VIOLATION } = kafkaErrors;

function scene(mode?: "Enforce" | "Report") {
  const broker = new TestBroker(mode === undefined ? {} : { authorization: { superUsers: [], mode } });
  const state = { isRecording: false, expectedStallMs: 0, stallMs: 0, slowdown: 1 };
  let stalledMs = 0;
  const monotonic = broker.clock.monotonic.bind(broker.clock);
  broker.clock.monotonic = () => monotonic() + stalledMs;
  const cpuProfiler: CpuProfiler = {
    accepts: (key) => key === "key",
    expectedStallMs: () => state.expectedStallMs,
    measureSlowdown() {
      stalledMs += 150;
      return state.slowdown;
    },
    start() {
      if (state.isRecording) return null;
      state.isRecording = true;
      stalledMs += state.stallMs;
      return () => {
        state.isRecording = false;
        return Buffer.from("{}");
      };
    },
  };
  Object.assign(broker.context, { cpuProfiler });
  const request = { broker: broker.context.brokerId, durationMs: 1000, profileKey: "key" };
  const errorOf = async (change: Partial<ProfileBrokerRequest> = {}): Promise<number> => {
    const response = broker.connect().request(profileBroker, 0, { ...request, ...change });
    await settle();
    await broker.clock.advance(1000);
    return (await response).errorCode;
  };
  return { broker, state, request, errorOf };
}

test("without an authorizer, a profile requires the key of the internal token", async () => {
  const { errorOf } = scene();
  expect([await errorOf({ profileKey: null }), await errorOf({ profileKey: "other" })]).toEqual([DENIED, DENIED]);
  expect(await errorOf()).toBe(NONE);
});

test.each(["Enforce", "Report"] as const)("in mode %s, a profile requires ALTER on the cluster", async (mode) => {
  const { broker, errorOf } = scene(mode);
  broker.apply({ security: { decoyKey: "d", users: [], acls: [] } });
  expect(await errorOf()).toBe(DENIED);
  const of = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
  const acl: AclRow = { ...of, resourceType: "CLUSTER", resourceName: "kafka-cluster", operation: "ALTER" };
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
  expect(await errorOf({ profileKey: null })).toBe(NONE);
});

test("a duration out of range, and a request for another broker, are rejected", async () => {
  const { errorOf } = scene();
  for (const change of [{ durationMs: 999 }, { durationMs: 60_001 }, { broker: 77 as BrokerId }]) {
    expect(await errorOf(change)).toBe(INVALID_REQUEST);
  }
});

test("a second profile is rejected until the first one's client disconnects", async () => {
  const { broker, state, request, errorOf } = scene();
  const first = broker.connect();
  first.tell(profileBroker, 0, { ...request, durationMs: 60_000 });
  await settle();
  expect(await errorOf()).toBe(POLICY_VIOLATION);
  first.stream.destroy();
  await settle();
  expect(state.isRecording).toBe(false);
  expect(await errorOf()).toBe(NONE);
});

test("a profile is rejected if its start could get the broker fenced", async () => {
  const { state, errorOf } = scene();
  state.expectedStallMs = 1001;
  expect(await errorOf()).toBe(POLICY_VIOLATION);
});

test("a broker that is short of CPU rejects a long start, and pauses before it measures again", async () => {
  const { state, errorOf } = scene();
  Object.assign(state, { expectedStallMs: 600, slowdown: 6 });
  expect(await errorOf()).toBe(POLICY_VIOLATION);
  state.slowdown = 3;
  expect([await errorOf(), await errorOf()]).toEqual([POLICY_VIOLATION, NONE]);
});

test("a broker that is short of CPU accepts a short start", async () => {
  const { state, errorOf } = scene();
  Object.assign(state, { expectedStallMs: 150, slowdown: 8 });
  expect(await errorOf()).toBe(NONE);
});

test("after a start that stalled the broker, the next profile must wait ten times as long", async () => {
  const { broker, state, errorOf } = scene();
  state.stallMs = 600;
  expect([await errorOf(), await errorOf()]).toEqual([NONE, POLICY_VIOLATION]);
  await broker.clock.advance(4000);
  expect(await errorOf()).toBe(NONE);
});
