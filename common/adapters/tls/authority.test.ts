import { expect, test } from "@jest/globals";
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { newAuthority, newCertificate } from "./authority.ts";
import { authorityOf, thisHour } from "./testing/certificates.ts";

const hosts = [
  "shop-bootstrap.orders.svc",
  "*.shop-brokers.orders.svc.cluster.local",
  "10.0.0.255",
  "2001:db8::10.1.2.3",
  "::1",
];

test("a certificate is signed by its authority and valid for its hosts only", () => {
  const authority = authorityOf("orders/shop 1");
  const { certificate } = newCertificate(authority, { name: "shop", hosts, validity: thisHour() });
  const [issuer, own] = [new X509Certificate(authority.certificate), new X509Certificate(certificate)];
  expect([issuer.ca, own.ca]).toEqual([true, false]);
  expect(own.checkIssued(issuer) && own.verify(issuer.publicKey)).toBe(true);
  expect(own.issuer).toBe("CN=orders/shop 1");
  expect(own.verify(new X509Certificate(authorityOf("orders/shop 1").certificate).publicKey)).toBe(false);
  expect(own.checkHost("shop-bootstrap.orders.svc")).toBe("shop-bootstrap.orders.svc");
  expect(own.checkHost("shop-broker-0.shop-brokers.orders.svc.cluster.local")).toBeDefined();
  expect(own.checkHost("shop")).toBeUndefined();
  for (const address of ["10.0.0.255", "2001:db8::a01:203", "::1"]) expect(own.checkIP(address)).toBeDefined();
  expect(own.checkIP("10.0.0.25")).toBeUndefined();
});

test("a certificate may expire after 2049", () => {
  const [fromMs, toMs] = [Date.UTC(2049, 11, 31, 23, 59, 59), Date.UTC(2050, 0, 1)];
  const { validFromDate, validToDate } = new X509Certificate(newAuthority("far", { fromMs, toMs }).certificate);
  expect([validFromDate.getTime(), validToDate.getTime()]).toEqual([fromMs, toMs]);
});

/** `make test` needs only git, make and Node, so a machine may lack the openssl command. */
const hasOpenssl = spawnSync("openssl", ["version"]).status === 0;

// Skipped if the openssl command is not installed.
(hasOpenssl ? test : test.skip)("OpenSSL accepts the certificate with -x509_strict", () => {
  const folder = mkdtempSync(path.join(tmpdir(), "tidemark-authority-"));
  const [issuer, own] = [path.join(folder, "ca.crt"), path.join(folder, "tls.crt")];
  const authority = authorityOf("strict");
  writeFileSync(issuer, authority.certificate);
  writeFileSync(own, newCertificate(authority, { name: "shop", hosts, validity: thisHour() }).certificate);
  for (const purpose of ["sslserver", "sslclient"]) {
    const verified = spawnSync("openssl", ["verify", "-x509_strict", "-purpose", purpose, "-CAfile", issuer, own]);
    expect(`${verified.stdout}${verified.stderr}`).toBe(`${own}: OK\n`);
  }
  rmSync(folder, { recursive: true });
});
