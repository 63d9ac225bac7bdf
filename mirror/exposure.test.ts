import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { KafkaError } from "../client/errors.ts";
import type { KnownProtection } from "./context.ts";
import { exposureDifferences } from "./verify/exposure.ts";
import type { Verification } from "./verify/verification.ts";

const SOURCES = {
  disabled: () => Promise.reject(new KafkaError(kafkaErrors.SECURITY_DISABLED)),
  enabled: async () => ({ resources: [] }),
  denying: () => Promise.reject(new TidemarkError("REFUSED", "not authorized; grant it")),
  silent: () => Promise.reject(new TidemarkError("PEER_UNREACHABLE", "timed out")),
};

/** @param brokers  what each broker of the target reports; null if one does not respond. */
async function found(
  source: keyof typeof SOURCES,
  brokers: readonly (string | null)[] | null,
  { allowsOpen, ...known }: Partial<KnownProtection> & { allowsOpen?: boolean } = {},
): Promise<string> {
  const requestFromAll = async () =>
    brokers === null ? SOURCES.silent() : new Map(brokers.map((authorization, id) => [id, { authorization }]));
  const clusters = { source: { request: SOURCES[source] }, target: { requestFromAll }, known };
  const differences = await exposureDifferences({ ...clusters, settings: { allowsOpen } } as unknown as Verification);
  return differences.map(({ verdict, message }) => `${verdict}: ${message}`).join();
}

test.each([
  [["None"], "has no authorizer"],
  [["Enforce", "Report"], "mode is Report"],
  [["AnonymousSuperUser"], "ANONYMOUS is a superuser"],
  [["Enforce", null], "does not report"],
  [["NewState"], "does not report"],
  [[], "does not report"],
])("brokers that report %j expose only a source with an authorizer", async (brokers, problem) => {
  expect(await found("enabled", brokers)).toMatch(new RegExp(`^different: .*${problem}`));
  expect(await found("enabled", brokers, { allowsOpen: true })).toMatch(/^accepted/);
  expect(await found("disabled", brokers)).toBe("");
});

test("only SECURITY_DISABLED shows that a source restricts no client, and not with IAM", async () => {
  expect(await found("denying", ["None"])).toMatch(/^different: the source may have an authorizer/);
  expect(await found("silent", ["None"])).toMatch(/^unverified: the source may have an authorizer/);
  expect(await found("disabled", ["None"], { sourceUsesIam: true })).toMatch(/^different: the source has IAM/);
});

test("a target protects the copy only if every broker is known to enforce ACLs", async () => {
  expect(await found("denying", ["Enforce", "Enforce"])).toBe("");
  expect(await found("enabled", null)).toMatch(/^unverified: .*unknown whether the target enforces/);
  expect(await found("enabled", ["Enforce", null], { targetEnforcesAcls: true })).toBe("");
  expect(await found("enabled", ["Report", null], { targetEnforcesAcls: true })).toMatch(/^different/);
});
