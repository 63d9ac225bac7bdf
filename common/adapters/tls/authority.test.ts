import { expect, test } from "@jest/globals";
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { newAuthority, newCertificate } from "./authority.ts";
import { authorityOf, thisHour } from "./testing/certificates.ts";
import { releasedCa, releasedKeyIdExtension, releasedName } from "./testing/released-ca.ts";

const hosts = [
  "shop-bootstrap.orders.svc",
  "*.shop-brokers.orders.svc.cluster.local",
  "10.0.0.255",
  "2001:db8::10.1.2.3",
  "::1",
];

test("a certificate is signed by its authority and valid for its hosts only", async () => {
  const authority = await authorityOf("orders/shop 1");
  const { certificate } = await newCertificate(authority, { name: "shop", hosts, validity: thisHour() });
  const [issuer, own] = [new X509Certificate(authority.certificate), new X509Certificate(certificate)];
  expect([issuer.ca, own.ca]).toEqual([true, false]);
  expect(own.checkIssued(issuer) && own.verify(issuer.publicKey)).toBe(true);
  expect(own.issuer).toBe("CN=orders/shop 1");
  expect(own.verify(new X509Certificate((await authorityOf("orders/shop 1")).certificate).publicKey)).toBe(false);
  expect(own.checkHost("shop-bootstrap.orders.svc")).toBe("shop-bootstrap.orders.svc");
  expect(own.checkHost("shop-broker-0.shop-brokers.orders.svc.cluster.local")).toBeDefined();
  expect(own.checkHost("shop")).toBeUndefined();
  for (const address of ["10.0.0.255", "2001:db8::a01:203", "::1"]) expect(own.checkIP(address)).toBeDefined();
  expect(own.checkIP("10.0.0.25")).toBeUndefined();
});

test("a certificate may expire after 2049", async () => {
  const [fromMs, toMs] = [Date.UTC(2049, 11, 31, 23, 59, 59), Date.UTC(2050, 0, 1)];
  const { validFromDate, validToDate } = new X509Certificate((await newAuthority("far", { fromMs, toMs })).certificate);
  expect([validFromDate.getTime(), validToDate.getTime()]).toEqual([fromMs, toMs]);
});

test("a CA that 0.7.0 stored issues certificates with its subject and key id", async () => {
  const ca = releasedCa("Tidemark orders/shop 2026-11-28");
  const { certificate } = await newCertificate(ca, { name: "shop", hosts, validity: thisHour() });
  const [issuer, own] = [new X509Certificate(ca.certificate), new X509Certificate(certificate)];
  expect(own.checkIssued(issuer) && own.verify(issuer.publicKey)).toBe(true);
  // Go compares the bytes of the names.
  expect(own.raw.includes(releasedName("Tidemark orders/shop 2026-11-28"))).toBe(true);
});

test("a new CA has the subject and key id that 0.7.0 derives after a rollback", async () => {
  const { raw, publicKey } = new X509Certificate((await authorityOf("shop 1")).certificate);
  expect([raw.includes(releasedName("shop 1")), raw.includes(releasedKeyIdExtension(publicKey))]).toEqual([true, true]);
});

test.each(["#1", 'a,b+c="d"\\e', "billing team@example.org"])("the name %s is stored unchanged", async (name) => {
  const { certificate } = await newCertificate(await authorityOf("ca"), { name, hosts: [name], validity: thisHour() });
  expect(new X509Certificate(certificate).raw.includes(releasedName(name))).toBe(true);
});

/** `make test` needs only git, make and Node, so a machine may lack the openssl command. */
const hasOpenssl = spawnSync("openssl", ["version"]).status === 0;

// Skipped if the openssl command is not installed.
(hasOpenssl ? test : test.skip).each([
  ["a new CA", await authorityOf("strict")],
  ["a CA of 0.7.0", releasedCa("strict")],
])("OpenSSL accepts a certificate of %s with -x509_strict", async (_, authority) => {
  const folder = mkdtempSync(path.join(tmpdir(), "tidemark-authority-"));
  const [issuer, own] = [path.join(folder, "ca.crt"), path.join(folder, "tls.crt")];
  writeFileSync(issuer, authority.certificate);
  writeFileSync(own, (await newCertificate(authority, { name: "shop", hosts, validity: thisHour() })).certificate);
  for (const purpose of ["sslserver", "sslclient"]) {
    const verified = spawnSync("openssl", ["verify", "-x509_strict", "-purpose", purpose, "-CAfile", issuer, own]);
    expect(`${verified.stdout}${verified.stderr}`).toBe(`${own}: OK\n`);
  }
  rmSync(folder, { recursive: true });
});
