// @sandbox: these tests change process.env, and the cloud SDKs cache what they read from it.
import type { RequestListener } from "node:http";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { openPolicies } from "#adapters/object-store/policies/open-policies.ts";
import { type Cloud, CloudScene, rejection, reply } from "#adapters/object-store/testing/cloud-scene.ts";
import { SETTING_CHECKS, verdictOf } from "./setting-checks.ts";

// The emulators lack most of these settings.

let scene: CloudScene;
beforeEach(() => void (scene = new CloudScene()));
afterEach(() => scene.close());

async function checked(kind: Cloud | "s3", name: string, respond: RequestListener): Promise<string> {
  const policies = await openPolicies(await scene.open(kind, respond), { kind, bucket: "bucket", prefix: "p" });
  const check = SETTING_CHECKS.find((one) => one.name === name)!;
  const { result, message } = await verdictOf(check, { policies, kind, upload: () => Promise.resolve("a") });
  return `${result}: ${message}`;
}

const xml = (path: string, text: string) =>
  path.split("/").reduceRight((inner, tag) => `<${tag}>${inner}</${tag}>`, text);
const s3Rule = (body: string, status = "Enabled") => xml("Rule", xml("ID", "r") + xml("Status", status) + body);
const [EXPIRY, VERSIONED] = [xml("Expiration/Days", "1"), xml("Status", "Enabled")];
const NONCURRENT = xml("NoncurrentVersionExpiration/NoncurrentDays", "7");

test.each([
  ["lifecycle", 'failed: rule "r" deletes current objects; remove', s3Rule(EXPIRY)],
  ["lifecycle", "failed", s3Rule(EXPIRY + xml("Filter/Prefix", "p/part"))],
  ["lifecycle", "passed", s3Rule(EXPIRY + xml("Filter/And/Prefix", "pp"))],
  ["lifecycle", "passed", s3Rule(EXPIRY + xml("Prefix", "other/"))],
  ["lifecycle", "passed", s3Rule(EXPIRY + xml("Filter/Tag/Key", "temporary"))],
  ["lifecycle", "passed", s3Rule(EXPIRY, "Disabled")],
  ["lifecycle", "passed", s3Rule(NONCURRENT + xml("Expiration/ExpiredObjectDeleteMarker", "true"))],
  ["lifecycle", 'failed: rule "r" archives', s3Rule(xml("Transition/StorageClass", "GLACIER"))],
  ["lifecycle", "warning", s3Rule(xml("Transition/StorageClass", "GLACIER_IR"))],
  ["versioning", "passed", ""],
  ["versioning", "warning", VERSIONED + s3Rule(NONCURRENT + xml("Filter/Prefix", "p/part"))],
  ["versioning", 'passed: rule "r" expires', VERSIONED + s3Rule(NONCURRENT)],
  ["retention", "warning", xml("ObjectLockEnabled", "Enabled") + xml("Rule/DefaultRetention/Days", "1")],
])("%s on S3 is reported as %s (%#)", async (name, expected, body) => {
  expect(await checked("s3", name, reply(200, xml("Configuration", body)))).toContain(expected);
});

test.each([
  ["lifecycle", 404, "NoSuchLifecycleConfiguration", "passed"],
  ["retention", 404, "ObjectLockConfigurationNotFoundError", "passed"],
  ["versioning", 403, "AccessDenied", "skipped: not checked: requires s3:GetBucketVersioning"],
])("%s on S3 does not fail with status %d and %s", async (name, status, code, expected) => {
  expect(await checked("s3", name, reply(status, xml("Error/Code", code)))).toContain(expected);
});

const gcsRule = (condition: object, action: object = { type: "Delete" }) => ({
  versioning: { enabled: true },
  lifecycle: { rule: [{ action, condition }] },
});

test.each<[string, string, object]>([
  ["lifecycle", "failed: rule 1 deletes", gcsRule({ age: 0 })],
  ["lifecycle", "passed", gcsRule({ matchesPrefix: ["other/"] })],
  ["lifecycle", "passed", gcsRule({ isLive: false })],
  ["lifecycle", "warning", gcsRule({ matchesSuffix: [".tmp"] })],
  ["lifecycle", "warning", gcsRule({ age: 1 }, { type: "SetStorageClass", storageClass: "ARCHIVE" })],
  ["versioning", "passed: rule 1 expires", gcsRule({ daysSinceNoncurrentTime: 7 })],
  ["versioning", "warning", gcsRule({ numNewerVersions: 1 })],
  ["soft-delete", "billed for 7 days", { softDeletePolicy: { retentionDurationSeconds: "604800" } }],
  ["retention", "failed", { retentionPolicy: { retentionPeriod: "60" } }],
  ["retention", "failed", { defaultEventBasedHold: true }],
])("%s on GCS is reported as %s (%#)", async (name, expected, bucket) => {
  const body = JSON.stringify({ kind: "storage#bucket", ...bucket });
  expect(await checked("gcs", name, reply(200, body))).toContain(expected);
});

test.each([
  ["versioning", "warning", "/bucket/p/a?"],
  ["soft-delete", "billed for 3 days", "/?restype=service&comp=properties&"],
  ["retention", "failed", "/bucket?restype=container&"],
])("%s on Azure is reported as %s", async (name, expected, url) => {
  const body = xml("StorageServiceProperties/DeleteRetentionPolicy", xml("Enabled", "true") + xml("Days", "3"));
  const headers = { "x-ms-version-id": "1", "x-ms-has-legal-hold": "true" };
  expect(await checked("azure", name, reply(200, body, headers))).toContain(expected);
  expect(scene.requests[0]!.url!.slice(0, url.length)).toBe(url);
});

test.each(["s3", "azure", "gcs"] as const)("a setting that %s does not return is not checked", async (kind) => {
  for (const respond of [rejection(403, "Denied"), rejection(501, "NotImplemented"), reply(200, "<html/>")]) {
    for (const name of ["lifecycle", "retention"]) {
      expect(await checked(kind, name, respond)).toMatch(/^skipped: not checked: (?!.*SECRET)/);
    }
  }
});
