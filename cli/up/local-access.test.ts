import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import type { Resources } from "../../operator/resources/read.ts";
import type { Identity } from "../local/cluster-file.ts";
import { LocalAccess } from "./local-access.ts";

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), "tidemark-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const fileWith = (spec: Partial<ClusterSpec>): Resources =>
  ({ cluster: { spec: { replicas: 1, ...spec } }, users: [] }) as unknown as Resources;

test("a cluster that was started with --secure stays closed until a file says that it is open", () => {
  let identity: Identity = { clusterId: "c", name: "c", ports: { controller: 1, kafka: [2], http: [3], api: [] } };
  const isClosedAfter = (resources: Resources | null, isSecure = false): boolean => {
    const { security: _, isSecure: __, ...lasting } = identity;
    identity = { ...lasting, ...new LocalAccess({ folder, isSecure }).plan(resources, identity) };
    return identity.security !== undefined;
  };
  const silent = fileWith({});
  expect([isClosedAfter(silent), isClosedAfter(silent, true)]).toEqual([false, true]);
  expect([isClosedAfter(silent), isClosedAfter(null), isClosedAfter(silent)]).toEqual([true, true, true]);
  expect([isClosedAfter(fileWith({ security: "Open" })), isClosedAfter(null)]).toEqual([false, false]);
  expect(isClosedAfter(silent)).toBe(false);
});

test("a Secure HTTP API requires authentication, whatever the listener admits", () => {
  const apiOf = (http: NonNullable<ClusterSpec["http"]>): object => {
    const access = new LocalAccess({ folder, isSecure: false });
    access.plan(fileWith({ http, listeners: [{ port: 9092, authentication: {} }] }), null);
    return access.brokerOptions.api;
  };
  expect([apiOf({}), apiOf({ security: "Secure" })]).toEqual([{}, { mustLogIn: true }]);
});
