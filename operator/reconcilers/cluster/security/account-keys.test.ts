import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { accountKeysIn } from "../../../specs/service-accounts.ts";
import { World } from "../../testing/world.ts";

const spec: Partial<ClusterSpec> = { listeners: [{ port: 9092, authentication: { serviceAccounts: {} } }] };
const keysOf = (world: World) => accountKeysIn(world.kubernetes.see("ConfigMap", "shop-account-keys"));

test("brokers get the keys of service accounts, and new ones without a restart", async () => {
  const world = new World();
  await world.start(spec);
  expect(keysOf(world)).toBe('{"issuer":"kubernetes","keys":[]}');
  world.kubernetes.accountKeysDocument = { kind: "done", value: "newer" };
  await world.pass(360_000);
  expect(keysOf(world)).toBe("newer");
  expect(world.kubernetes.writes.filter((write) => write.startsWith("delete Pod"))).toEqual([]);
});

test("a missing right to read them is said, and tried again", async () => {
  const world = new World();
  const message = 'User "operator" cannot get path "/openid/v1/jwks"';
  world.kubernetes.accountKeysDocument = { kind: "refused", status: 403, message };
  await world.start(spec);
  const reconciled = () => world.condition("Reconciled");
  expect(reconciled()).toMatchObject({ reason: "ObjectRefused", message: expect.stringContaining(message) });
  world.kubernetes.accountKeysDocument = { kind: "done", value: "there" };
  await world.pass(60_000);
  expect([keysOf(world), reconciled()?.status]).toEqual(["there", "True"]);
});

test("a Cluster without such listeners asks for nothing", async () => {
  const world = new World();
  world.kubernetes.accountKeysDocument = { kind: "refused", status: 403, message: "no" };
  await world.start();
  expect([keysOf(world), world.condition("Reconciled")?.status]).toEqual([null, "True"]);
});
