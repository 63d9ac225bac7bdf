import { describe, expect, test } from "@jest/globals";
import type { AdminRequest } from "#contract/admin-calls.ts";
import { isPasswordOf, passwordChanges } from "#contract/verifier.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { World } from "../../testing/world.ts";

const closed: Partial<ClusterSpec> = { listeners: [{ port: 9092, authentication: {} }] };
const SECRET = { kind: "Secret", namespace: "apps", name: "shop-admin" } as const;

type Alteration = Extract<AdminRequest, { kind: "alterUsers" }>;
const alterations = (world: World): Alteration[] =>
  world.control.requests.filter((request): request is Alteration => request.kind === "alterUsers");

const passwordOf = (world: World): string => {
  const { data } = world.kubernetes.see("Secret", SECRET.name) as unknown as { data: { password: string } };
  return Buffer.from(data.password, "base64").toString();
};

describe("the first user of a cluster on which clients log in", () => {
  test("has its name and password in a Secret, and exists at the controller by every mechanism", async () => {
    const world = new World();
    await world.start(closed);
    expect(passwordOf(world)).toBe("f".repeat(32));
    const [first, ...others] = alterations(world);
    expect(first?.changes.map(({ user, mechanism }) => [user, mechanism])).toEqual([
      ["admin", "SCRAM-SHA-256"],
      ["admin", "SCRAM-SHA-512"],
    ]);
    await world.pass(60_000);
    expect([others, alterations(world).length]).toEqual([[], 1]);
  });

  test("gets the password that somebody writes into the Secret", async () => {
    const world = new World();
    await world.start(closed);
    const secret = world.kubernetes.see("Secret", SECRET.name)!;
    world.kubernetes.put({ ...secret, data: { password: Buffer.from("mine").toString("base64") } });
    await world.pass(60_000);
    const [first, second] = alterations(world);
    expect(second?.changes[0]?.verifier?.salt).toBe(first?.changes[0]?.verifier?.salt);
    expect(second?.changes[0]?.verifier?.storedKey).not.toBe(first?.changes[0]?.verifier?.storedKey);
  });

  test("gets the Secret's password again when a recovery replaces its verifiers, unless they match it", async () => {
    const world = new World();
    await world.start(closed);
    const recover = async (password: string) => {
      const changes = passwordChanges("admin", password, "recovered");
      const verifiers = Object.fromEntries(changes.map(({ mechanism, verifier }) => [mechanism, verifier]));
      world.control.changeSecurity({ users: [{ name: "admin", verifiers }] });
      await world.pass();
      return world.control.security().users.get("admin")?.verifiers ?? {};
    };
    expect(isPasswordOf(await recover("of the backup"), passwordOf(world))).toBe(true);
    expect((await recover(passwordOf(world)))["SCRAM-SHA-256"]?.salt).toBe(btoa("recovered"));
  });

  test("is not made where nobody logs in, nor from a Secret of somebody else's", async () => {
    const open = new World();
    await open.start();
    expect([open.kubernetes.see("Secret", SECRET.name), alterations(open)]).toEqual([null, []]);
    const world = new World();
    const metadata = { name: SECRET.name, namespace: SECRET.namespace };
    world.kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata, data: { password: "eA==" } });
    await world.start(closed);
    expect(alterations(world)).toEqual([]);
    expect(world.kubernetes.events.map(({ reason }) => reason)).toContain("AdminUserMissing");
  });
});
