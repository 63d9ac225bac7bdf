import { describe, expect, test } from "@jest/globals";
import { type SecurityRows, securityRowsOf } from "#contract/security.ts";
import { isPasswordOf } from "#contract/verifier.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { UserSpec } from "../../resources/user.ts";
import { textIn } from "../../specs/user-secret.ts";
import { userObject, World } from "../testing/world.ts";

const CLUSTER: Partial<ClusterSpec> = { listeners: [{ port: 9092, authentication: {} }], authorization: {} };
const SPEC: Partial<UserSpec> = { access: [{ topics: ["orders"], roles: ["Consumer"] }], passwordOverlapSeconds: 5 };
const USER = { kind: "User", namespace: "apps", name: "billing" } as const;
const SECRET = "billing-kafka";

interface Backup {
  readonly security: SecurityRows;
  readonly secret: KubernetesObject;
}

async function backUp(): Promise<Backup> {
  const world = new World();
  await world.start(CLUSTER);
  world.nextIds.push("saved");
  world.kubernetes.put(userObject(SPEC, { uid: "earlier" }));
  await world.pass();
  const secret = world.kubernetes.see("Secret", SECRET)!;
  const { uid: _uid, ownerReferences: _owners, resourceVersion: _version, ...metadata } = secret.metadata;
  return { security: securityRowsOf(world.control.security()), secret: { ...secret, metadata } };
}

/** A cluster with the saved metadata, in which the User is missing for longer than a deletion takes. */
async function restore({ security }: Pick<Backup, "security">): Promise<World> {
  const world = new World();
  await world.start(CLUSTER);
  world.control.storeUid = "restored";
  world.control.changeSecurity(security);
  await world.pass(5000);
  world.nextIds.push("new", "renewed");
  return world;
}

async function apply(world: World, object: KubernetesObject): Promise<void> {
  world.kubernetes.put(object);
  await world.pass(8000);
}

const rowOf = (world: World) => world.control.security().users.get("billing");
const passwordOf = (world: World) => textIn(world.kubernetes.see("Secret", SECRET), "password");
function validPasswords(world: World): string[] {
  const current = rowOf(world)?.verifiers ?? {};
  const previous = Object.fromEntries(
    Object.entries(current).map(([name, one]) => [name, { ...one, ...one.previous }]),
  );
  return ["saved", "new", "renewed"].filter((one) => isPasswordOf(current, one) || isPasswordOf(previous, one));
}

describe("after a restore", () => {
  test("a User adopts its user and its Secret without a change, and deletes them when it is deleted", async () => {
    const backup = await backUp();
    const world = await restore(backup);
    await apply(world, backup.secret);
    await apply(world, userObject(SPEC));
    expect(world.condition("Ready", "User", "billing")?.status).toBe("True");
    expect(rowOf(world)?.verifiers).toEqual(backup.security.users.find(({ name }) => name === "billing")?.verifiers);
    expect([passwordOf(world), [...world.control.security().acls.values()]]).toEqual(["saved", backup.security.acls]);
    const { uid } = world.kubernetes.see("User", "billing")!.metadata;
    expect(world.kubernetes.see("Secret", SECRET)?.metadata.ownerReferences).toMatchObject([{ uid }]);
    world.kubernetes.remove(USER);
    await world.pass(5000);
    expect([rowOf(world), world.control.security().acls.size]).toEqual([undefined, 0]);
  });

  test("a password stays valid until its Secret is restored", async () => {
    const backup = await backUp();
    const world = await restore(backup);
    await apply(world, userObject(SPEC));
    await world.pass(35_000);
    expect([passwordOf(world), validPasswords(world)]).toEqual(["new", ["saved", "new"]]);
    expect(world.condition("Ready", "User", "billing")?.message).toContain("before the restore");
    await apply(world, { ...world.kubernetes.see("Secret", SECRET)!, data: backup.secret["data"] });
    await world.pass(35_000);
    expect([passwordOf(world), validPasswords(world)]).toEqual(["saved", ["saved"]]);
  });

  test("a password without its Secret ends when the password is renewed", async () => {
    const world = await restore(await backUp());
    await apply(world, userObject(SPEC));
    await apply(world, userObject(SPEC, { annotations: { "tidemark.dev/renew-password": "now" } }));
    expect(passwordOf(world)).toBe("renewed");
    expect(validPasswords(world)).not.toContain("saved");
  });

  test("a password stays valid although its User got a new Secret before the metadata was recovered", async () => {
    const { security } = await backUp();
    const world = await restore({ security: { ...security, users: [], acls: [] } });
    await apply(world, userObject(SPEC));
    world.control.changeSecurity(security);
    await world.pass(35_000);
    expect(validPasswords(world)).toEqual(["saved", "new"]);
  });

  test("a User does not adopt the Secret of another user", async () => {
    const backup = await backUp();
    const world = await restore(backup);
    await apply(world, backup.secret);
    await apply(world, userObject({ secretName: SECRET }, { name: "other" }));
    expect(world.condition("Ready", "User", "other")?.reason).toBe("SecretConflict");
  });
});

test("in a live cluster, a User that is deleted and created again does not keep its password", async () => {
  const world = new World();
  await world.start(CLUSTER);
  world.nextIds.push("saved", "new");
  await apply(world, userObject(SPEC));
  world.kubernetes.remove(USER);
  world.kubernetes.remove({ kind: "Secret", namespace: "apps", name: SECRET });
  await apply(world, userObject({ ...SPEC, passwordOverlapSeconds: 3600 }));
  expect(validPasswords(world)).toEqual(["new"]);
});

test("after an upgrade, deleting a User whose password is missing deletes its user", async () => {
  const world = new World();
  await world.start(CLUSTER);
  await apply(world, userObject(SPEC));
  await apply(world, userObject({ ...SPEC, passwordSecretRef: { name: "missing" } }));
  const row = rowOf(world)!;
  const { lineage: _, ...owner } = row.owner!;
  world.control.changeSecurity({ users: [{ ...row, owner }] });
  await world.pass();
  world.kubernetes.remove(USER);
  await world.pass(5000);
  expect(rowOf(world)).toBeUndefined();
});
