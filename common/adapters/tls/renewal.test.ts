import { expect, test } from "@jest/globals";
import { X509Certificate } from "node:crypto";
import type { KeyPair } from "./authority.ts";
import { authoritiesIn, renewedAuthorities, renewedCertificate, textOf } from "./renewal.ts";

const DAY_MS = 24 * 3_600_000;
const START_MS = Date.UTC(2026, 11, 18);
const HOSTS = ["shop.tidemark.internal", "*.shop.svc", "10.0.0.1", "::1"];

/** A cluster's certificates, looked at every so many days. */
async function* days(step: number): AsyncGenerator<{ day: number; authorities: readonly KeyPair[]; own: KeyPair }> {
  let authorities: readonly KeyPair[] = [];
  let own: KeyPair | null = null;
  for (let day = 0; ; day += step) {
    const nowMs = START_MS + day * DAY_MS;
    authorities = await renewedAuthorities(authorities, { name: "shop", nowMs });
    own = await renewedCertificate(own, { authorities, name: "shop", hosts: HOSTS, nowMs });
    yield { day, authorities, own };
  }
}

test("a certificate keeps addresses of nodes where brokers were, and gets those where they come to", async () => {
  const authorities = await renewedAuthorities([], { name: "shop", nowMs: START_MS });
  const of = { authorities, name: "shop", nowMs: START_MS, mayKeepAddresses: true };
  const first = await renewedCertificate(null, { ...of, hosts: ["localhost", "10.0.0.1", "10.0.0.2"] });
  expect(await renewedCertificate(first, { ...of, hosts: ["localhost", "10.0.0.2"] })).toBe(first);
  expect(await renewedCertificate(first, { ...of, hosts: ["localhost", "10.0.0.3"] })).not.toBe(first);
  expect(await renewedCertificate(first, { ...of, hosts: ["10.0.0.2"] })).not.toBe(first);
});

test("a certificate is replaced after sixty days, and its authority stays", async () => {
  const made = new Map<string, number>();
  for await (const { day, authorities, own } of days(1)) {
    if (!made.has(own.certificate)) made.set(own.certificate, day);
    expect(authorities).toHaveLength(1);
    if (day === 130) break;
  }
  expect([...made.values()]).toEqual([0, 61, 122]);
});

test("clients with the authorities of a month ago trust every certificate, for thirty years", async () => {
  const published: (readonly KeyPair[])[] = [];
  const signers = new Set<string>();
  for await (const { day, authorities, own } of days(10)) {
    published.push(authorities);
    const certificate = new X509Certificate(own.certificate);
    signers.add(certificate.issuer);
    const nowMs = START_MS + day * DAY_MS;
    const isTrusted = (known: readonly KeyPair[] = []): boolean =>
      known.some((one) => {
        const authority = new X509Certificate(one.certificate);
        return authority.validToDate.getTime() > nowMs && certificate.issuer === authority.subject;
      });
    if (!isTrusted(published.at(-3) ?? published[0])) throw new Error(`day ${day}: signed by an unknown authority`);
    if (day === 30 * 365) break;
  }
  expect(signers.size).toBe(4);
});

test("a certificate is replaced when its hosts or the authorities change", async () => {
  const nowMs = START_MS;
  const authorities = await renewedAuthorities([], { name: "shop", nowMs });
  const at = { authorities, name: "shop", hosts: HOSTS, nowMs };
  const own = await renewedCertificate(null, at);
  expect(await renewedCertificate(own, { ...at, hosts: HOSTS.toReversed() })).toBe(own);
  expect(await renewedCertificate(own, { ...at, hosts: HOSTS.slice(1) })).not.toBe(own);
  expect(await renewedCertificate(own, { ...at, hosts: [...HOSTS.slice(1), "10.0.0.2"] })).not.toBe(own);
  const others = await renewedAuthorities([], { name: "shop", nowMs });
  expect(await renewedCertificate(own, { ...at, authorities: others })).not.toBe(own);
});

test("authorities are read as they were written", async () => {
  const [first] = await renewedAuthorities([], { name: "shop", nowMs: START_MS });
  const [second] = await renewedAuthorities([], { name: "shop", nowMs: START_MS + DAY_MS });
  const authorities = [first!, second!];
  expect(authoritiesIn(textOf(authorities))).toEqual(authorities);
  expect(authoritiesIn("")).toEqual([]);
  expect(authoritiesIn(textOf(authorities).replace("MII", "???"))).toEqual([second]);
  const at = { authorities, name: "shop", hosts: HOSTS, nowMs: START_MS };
  expect((await renewedCertificate({ certificate: "damaged", key: "" }, at)).key).toContain("PRIVATE KEY");
});
