import { beforeEach, describe, expect, test } from "@jest/globals";
import {
  type CompatibilityLevel,
  compatibilityLevels,
  type RegistryAccess,
  type RegistryRequest,
} from "#contract/registry.ts";
import {
  ADMINISTRATOR_ACLS,
  type DeclarationResult,
  type DeclaredVersion,
  declarationAcl,
  type SchemaDeclaration,
} from "#contract/schema-declaration.ts";
import { subjectAccessOf } from "../security/subject-access.ts";
import { declare } from "./declaration.ts";
import { RegistryScene, record, referrer } from "./testing/registry-scene.ts";

const subject = "orders-value";
const [A, B, C] = [record("Order"), record("Order", "b"), record("Order", "b", "c")] as const;

let scene: RegistryScene;
/** Runs before the registry gets a request of the declaration. */
let beforeRequest: (request: RegistryRequest) => Promise<unknown>;

beforeEach(async () => {
  scene = await RegistryScene.start();
  beforeRequest = async () => {};
});

function apply(
  versions: readonly (string | DeclaredVersion)[],
  more: Partial<SchemaDeclaration> = {},
): Promise<DeclarationResult> {
  const declaration: SchemaDeclaration = {
    ...{ subject, schemaType: "AVRO", namespace: "shop", acls: ADMINISTRATOR_ACLS },
    versions: versions.map((schema) => (typeof schema === "string" ? { schema } : schema)),
    ...more,
  };
  const host = { access: null, image: { topicByName: () => undefined } };
  const caller = { principal: "Namespace:shop", host: "", tenant: declaration };
  const access: RegistryAccess = subjectAccessOf(host, caller, scene.partition.creatorOf);
  return declare(declaration, async (request) => {
    await beforeRequest(request);
    return scene.respond(request, access);
  });
}

const problemOf = async (...given: Parameters<typeof apply>): Promise<string | undefined> =>
  (await apply(...given)).problem?.kind;
const stored = (): Promise<unknown> => scene.ask({ operation: "listVersions", subject, deleted: true });
const level = async (): Promise<unknown> =>
  ((await scene.ask({ operation: "getConfig", subject, defaultToGlobal: true })) as { compatibilityLevel: string })
    .compatibilityLevel;

describe("versions", () => {
  test("are registered in order, and a repetition writes nothing", async () => {
    await scene.register("other", '"int"');
    const versions = [1, 2].map((version) => ({ version, id: version + 1 }));
    expect(await apply([A, B], { level: "FULL" })).toEqual({ versions, level: "FULL", problem: null });
    const { logEnd } = scene.replica;
    expect(await apply([A, B], { level: "FULL" })).toEqual({ versions, level: "FULL", problem: null });
    expect(scene.replica.logEnd).toBe(logEnd);
  });

  test("that are not listed stay, and new ones follow them", async () => {
    await apply([A]);
    await scene.register(subject, B);
    expect((await apply([A, C])).versions).toMatchObject([{ version: 1 }, { version: 3 }]);
    expect([(await apply([C])).versions, await stored()]).toMatchObject([[{ version: 3 }], [1, 2, 3]]);
  });

  test("after an incompatible one are not registered, and the problem names the cause", async () => {
    const incompatible = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "total", type: "int" }] });
    expect(await apply([A, incompatible, B])).toMatchObject({
      versions: [{ version: 1 }],
      problem: { kind: "incompatible", message: expect.stringMatching(/^spec.versions\[1\]: .*total/) },
    });
    expect(await stored()).toEqual([1]);
  });

  test.each([
    ["a new version before a registered one", [C, B], "outOfOrder"],
    ["another order", [B, A, C], "outOfOrder"],
    ["a return to an earlier schema", [A, B, A], "outOfOrder"],
    ["an invalid version before a registered one", ["{", B], "invalid"],
  ])("are rejected, and change nothing, with %s", async (_, versions, kind) => {
    await apply([A, B]);
    expect([await problemOf(versions, { level: "NONE" }), await stored(), await level()]).toEqual([
      kind,
      [1, 2],
      "BACKWARD",
    ]);
  });

  test("after an invalid one are not parsed", async () => {
    await apply([A]);
    let lookUpCount = 0;
    beforeRequest = async ({ operation }) => operation === "lookUp" && lookUpCount++;
    expect([await problemOf([A, "{", "[", B]), lookUpCount]).toEqual(["invalid", 2]);
  });

  test("can reference an earlier one that is also new", async () => {
    await apply([A]);
    const referring = { ...referrer("Money", subject), references: [{ name: "Money", subject, version: 2 }] };
    expect(await problemOf([A, record("Money"), referring], { level: "NONE" })).toBeUndefined();
  });

  test("that are equal are registered once", async () => {
    expect([await problemOf([A, B, A]), await stored()]).toEqual(["outOfOrder", [1, 2]]);
  });

  test("that were deleted are not registered again", async () => {
    await apply([A, B]);
    await scene.ask({ operation: "deleteVersion", subject, version: 2 });
    expect([await problemOf([A, B]), await stored()]).toEqual(["deleted", [1, 2]]);
    expect((await apply([A, C])).versions).toMatchObject([{ version: 1 }, { version: 3 }]);
  });

  test("of a late declaration do not follow those of a newer one", async () => {
    await apply([A]);
    beforeRequest = async ({ operation }) => operation === "register" && scene.register(subject, C);
    expect([await problemOf([A, B]), await stored()]).toEqual(["unavailable", [1, 2]]);
  });

  test("of a subject with the same name in another context are not taken for the subject's", async () => {
    await scene.register(`:.eu:${subject}`, A);
    expect([await problemOf([A]), await stored()]).toEqual([undefined, [1]]);
  });

  test("wait for their references", async () => {
    const versions = [referrer("Money", "money")];
    expect(await problemOf(versions)).toBe("reference");
    await scene.register("money", record("Money"));
    expect(await problemOf(versions)).toBeUndefined();
  });

  test("wait for the end of an import, as the level does", async () => {
    await scene.ask({ operation: "setMode", mode: "IMPORT" });
    expect([await problemOf([A], { level: "FULL" }), await level()]).toEqual(["import", "BACKWARD"]);
  });

  test("in a read-only subject are reported, but not added", async () => {
    await apply([A]);
    await scene.ask({ operation: "setMode", subject, mode: "READONLY" });
    expect([await problemOf([A], { level: "BACKWARD" }), await problemOf([A, B])]).toEqual([undefined, "rejected"]);
  });

  test("skip the number of a lost version that is still referenced", async () => {
    await apply([A]);
    const lost = scene.log.at(-1);
    await scene.register("referrer", referrer("Order", subject));
    scene = await RegistryScene.start({ log: scene.log.filter((batch) => batch !== lost) });
    await scene.ask({ operation: "acceptLoss" });
    await scene.clock.advance(5000);
    expect(await apply([B, C])).toMatchObject({ versions: [{ version: 2 }, { version: 3 }], problem: null });
  });

  test("are not registered while the registry may have lost some", async () => {
    await apply([A]);
    scene = await RegistryScene.start({ log: scene.log, history: { lossyEpoch: 1 } });
    expect([await problemOf([A]), await problemOf([A, B]), await stored()]).toEqual([undefined, "loss", [1]]);
    expect(await problemOf([B, A], { acls: [declarationAcl("orders", "WRITE")] })).toBe("loss");
  });
});

describe("permissions", () => {
  const write = [declarationAcl("orders", "WRITE")];

  test("a subject needs Write, and a reference Describe, whether or not it exists", async () => {
    expect(await problemOf([A], { acls: [declarationAcl("orders", "DESCRIBE")] })).toBe("denied");
    const versions = [referrer("Money", "money")];
    expect(await problemOf(versions, { acls: write })).toBe("denied");
    await scene.register("money", record("Money"));
    expect(await problemOf(versions, { acls: write })).toBe("denied");
    expect(await problemOf(versions, { acls: [...write, declarationAcl("money", "DESCRIBE")] })).toBeUndefined();
  });

  test("a level needs AlterConfigs, unless it is in effect", async () => {
    expect(await problemOf([A], { acls: write, level: "FULL" })).toBe("denied");
    expect(await problemOf([A], { acls: write, level: "BACKWARD" })).toBeUndefined();
    expect(await scene.ask({ operation: "getConfig", subject })).toBe(40408);
  });
});

describe("a level", () => {
  test.each<[CompatibilityLevel, CompatibilityLevel[]]>([
    ["NONE", [...compatibilityLevels]],
    ["BACKWARD", ["BACKWARD", "BACKWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"]],
    ["FORWARD_TRANSITIVE", ["FORWARD_TRANSITIVE", "FULL_TRANSITIVE"]],
    ["FULL", ["FULL", "FULL_TRANSITIVE"]],
  ])("never weakens an administrator's %s", async (required, expected) => {
    await scene.ask({ operation: "setConfig", level: required });
    const allowed: CompatibilityLevel[] = [];
    for (const one of compatibilityLevels) if ((await problemOf([A], { level: one })) === undefined) allowed.push(one);
    expect(allowed).toEqual(expected);
  });

  test("of the Schema can be lowered and removed by it", async () => {
    await apply([A], { level: "FULL" });
    await scene.ask({ operation: "setNormalize", subject, normalize: true });
    expect([(await apply([A], { level: "NONE" })).level, (await apply([A])).level]).toEqual(["NONE", "BACKWARD"]);
    expect(await scene.ask({ operation: "getConfig", subject })).toMatchObject({
      normalize: true,
      inheritsLevel: true,
    });
  });

  test("of the subject survives a stricter level of the Schema", async () => {
    await scene.ask({ operation: "setConfig", subject, level: "FORWARD" });
    await apply([A], { level: "FULL" });
    expect([await problemOf([A, B], { level: "NONE" }), await level(), await stored()]).toEqual([
      "weakerLevel",
      "FORWARD",
      [1],
    ]);
  });

  test("becomes an administrator's if the administrator sets the same one", async () => {
    await apply([A], { level: "FULL" });
    await scene.ask({ operation: "setConfig", subject, level: "FULL" });
    expect([await problemOf([A], { level: "NONE" }), (await apply([A])).level]).toEqual(["weakerLevel", "FULL"]);
  });

  test("of the Schema is removed if an administrator raises the registry's level later", async () => {
    await apply([A], { level: "NONE" });
    await scene.ask({ operation: "setConfig", level: "FULL" });
    expect([await problemOf([A], { level: "NONE" }), await level()]).toEqual(["weakerLevel", "FULL"]);
  });

  test("of a stalled or deleted Schema yields to the registry's raised level", async () => {
    await apply([A], { level: "NONE" });
    await scene.ask({ operation: "setConfig", level: "FULL" });
    expect([await level(), await scene.register(subject, '"int"')]).toEqual(["FULL", -409]);
  });

  const acls = [declarationAcl("orders", "ALL")];

  test("of a tenant's Schema is taken over by an administrator's Schema with the same level", async () => {
    const ofPlatform = { level: "FULL", namespace: "platform" } as const;
    await apply([A], { level: "FULL", acls });
    await apply([A], ofPlatform);
    const { logEnd } = scene.replica;
    await apply([A], { level: "FULL", acls });
    await apply([A], ofPlatform);
    const problem = await problemOf([A], { level: "NONE", acls });
    expect([problem, await level(), scene.replica.logEnd]).toEqual(["weakerLevel", "FULL", logEnd]);
    expect((await apply([A], { ...ofPlatform, level: "FORWARD" })).level).toBe("FORWARD");
  });

  test("of another namespace's Schema is neither weakened nor taken over by a tenant", async () => {
    await apply([A], { level: "FULL", namespace: "platform" });
    const { logEnd } = scene.replica;
    const problems = [await problemOf([A], { level: "NONE", acls }), await problemOf([A], { level: "FULL", acls })];
    expect([problems, (await apply([A], { acls })).level, scene.replica.logEnd]).toEqual([
      ["weakerLevel", undefined],
      "FULL",
      logEnd,
    ]);
  });
});
