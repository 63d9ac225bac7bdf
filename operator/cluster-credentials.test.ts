import { expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { certificateIssuer as issuer } from "./adapters/certificate-issuer.ts";
import { ClusterCredentials } from "./cluster-credentials.ts";
import type { KubernetesObject } from "./ports/kubernetes.ts";
import { clusterHostOf } from "./specs/certificates.ts";
import { namesOf } from "./specs/naming.ts";

function setUp() {
  const clock = new FakeClock();
  clock.jump(Date.now());
  const secrets = new Map<string, KubernetesObject>();
  const credentials = new ClusterCredentials({ clock, logger: silent }, ({ name }) => secrets.get(name) ?? null);
  let version = 0;
  /** Writes a new certificate into a Cluster's Secret, and returns the credentials that the operator then uses. */
  const issue = async (name: string, { isDamaged = false } = {}) => {
    const [host, nowMs] = [clusterHostOf({ namespace: "apps", name }), clock.now()];
    const authorities = await issuer.renewAuthorities(null, { name: "CA", nowMs });
    const files = await issuer.renewCertificate(null, { authorities, name, hosts: [host], nowMs });
    const data = { "tls.crt": btoa(files.chain), "tls.key": btoa(files.key), "ca.crt": btoa(files.authorities) };
    const metadata = { name: namesOf(name).certificate, resourceVersion: String(++version) };
    secrets.set(metadata.name, { apiVersion: "v1", kind: "Secret", metadata, data: isDamaged ? {} : data });
    return credentials.at(host);
  };
  return { clock, secrets, issue };
}

test("a renewed certificate is used without a restart, and a damaged one is not", async () => {
  const { clock, issue } = setUp();
  const first = (await issue("shop"))!;
  clock.jump(61 * 86_400_000);
  const renewed = (await issue("shop"))!;
  expect(renewed.validToMs).toBeGreaterThan(first.validToMs);
  expect(await issue("shop", { isDamaged: true })).toBe(renewed);
});

test("the credentials of a deleted Cluster are dropped when other credentials are loaded", async () => {
  const { secrets, issue } = setUp();
  expect(await issue("shop")).not.toBeNull();
  secrets.clear();
  await issue("other");
  expect(await issue("shop", { isDamaged: true })).toBeNull();
});
