import { expect, test } from "@jest/globals";
import { controllerEpoch } from "#base/ids.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import { apply } from "./apply.ts";
import { decide } from "./decide.ts";
import type { Event } from "./events.ts";
import { tlsOnlyRequest } from "./plaintext.ts";
import { clusterConfigOf, EMPTY_STORED_STATE, type State, stateOf } from "./state.ts";
import { registrationOf } from "./testing/registration.ts";

const KEY = "security.inter.broker.protocol";

function after(state: State, event: Event): State {
  return decide(state, event).commits.reduce((now, changes) => apply(now, changes, now.version), state);
}

const registered = (state: State, id: number, tls?: boolean): State => {
  const http = { host: "h", port: 8000 + id, ...(tls === undefined ? {} : { tls }) };
  const incarnation = `${id}${tls === true ? "tls" : "plain"}` as never;
  return after(state, { kind: "brokerRegistered", registration: registrationOf(id, { http, incarnation }) });
};

const empty = (config: Record<string, string> = {}): State =>
  stateOf({ ...EMPTY_STORED_STATE, clusterId: "c" }, { controllerEpoch: controllerEpoch(1), sequence: 0 }, config);

const altered = (state: State, request: Extract<AdminRequest, { kind: "alterConfigs" }>) => {
  const event = { kind: "configsAlterRequested", request } as const;
  const { answer } = decide(state, event);
  return { state: after(state, event), answer };
};

test("plaintext is refused when every broker speaks TLS, and not before", () => {
  let state = registered(registered(empty(), 0), 1, true);
  expect(tlsOnlyRequest(state)).toBeNull();
  state = registered(state, 0, true);
  const request = tlsOnlyRequest(state);
  if (request === null) throw new Error("nothing was requested");
  state = altered(state, request).state;
  expect(clusterConfigOf(state).isPlaintextRefused).toBe(true);
  expect(tlsOnlyRequest(state)).toBeNull();
});

test("an administrator can allow plaintext, and the controller does not change that", () => {
  const changes = [{ key: KEY, operation: "set", value: "PLAINTEXT" }] as const;
  const resources = [{ kind: "broker", name: "", changes }] as const;
  const { state } = altered(registered(empty(), 0, true), { kind: "alterConfigs", validateOnly: false, resources });
  expect(tlsOnlyRequest(state)).toBeNull();
  expect(tlsOnlyRequest(registered(empty({ [KEY]: "PLAINTEXT" }), 0, true))).toBeNull();
});

test("plaintext cannot be refused while a broker does not use inter-broker TLS", () => {
  const changes = [{ key: KEY, operation: "set", value: "SSL" }] as const;
  const resources = [{ kind: "broker", name: "", changes }] as const;
  const before = registered(registered(empty(), 0, true), 1);
  const { state, answer } = altered(before, { kind: "alterConfigs", validateOnly: false, resources });
  expect(clusterConfigOf(state).isPlaintextRefused).toBe(false);
  expect(JSON.stringify(answer)).toContain("broker 1 does not use inter-broker TLS");
});
