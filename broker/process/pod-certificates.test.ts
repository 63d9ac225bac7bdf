import { afterAll, expect, test } from "@jest/globals";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { newCertificate } from "#adapters/tls/authority.ts";
import { authorityOf, thisHour } from "#adapters/tls/testing/certificates.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { listenerCertificates, whenCertified } from "./pod-certificates.ts";

const root = mkdtempSync(path.join(tmpdir(), "tidemark-pod-"));
afterAll(() => rmSync(root, { recursive: true }));

class Today extends FakeClock {
  override now(): number {
    return Date.now() + this.monotonic();
  }
}

const authority = await authorityOf("clients");
let versions = 0;

/** As the kubelet writes a Secret whose files are in folders. */
async function mount(volume: string, hosts: readonly string[]): Promise<void> {
  const version = `..version-${++versions}`;
  const folder = path.join(volume, version, "outside");
  mkdirSync(folder, { recursive: true });
  const { certificate, key } = await newCertificate(authority, { name: "shop", hosts, validity: thisHour() });
  writeFileSync(path.join(folder, "tls.crt"), certificate);
  writeFileSync(path.join(folder, "tls.key"), key);
  writeFileSync(path.join(folder, "ca.crt"), "");
  rmSync(path.join(volume, "..data"), { force: true });
  symlinkSync(version, path.join(volume, "..data"));
  rmSync(path.join(volume, "outside"), { force: true });
  symlinkSync("..data/outside", path.join(volume, "outside"));
}

const outside = { name: "outside", tls: { awaitsHost: true }, advertisedHost: "192.0.2.7" };

test("a broker on a new node starts once its certificate is valid for that node", async () => {
  const volume = path.join(root, "moved");
  await mount(volume, ["192.0.2.1"]);
  const ports = { clock: new Today(), logger: silent };
  const plain = { name: "plain", tls: null, advertisedHost: "x" };
  const certificates = listenerCertificates(volume, { listeners: [plain, outside], api: null }, ports);
  expect([...certificates.keys()]).toEqual(["outside"]);
  let isCertified = false;
  const certified = whenCertified([plain, outside], certificates, ports).then(() => (isCertified = true));
  await ports.clock.advance(6000);
  expect(isCertified).toBe(false);
  await mount(volume, ["192.0.2.1", "192.0.2.7"]);
  await ports.clock.advance(6000);
  expect(isCertified).toBe(true);
  await certified;
});

test("a broker starts after half a minute without such a certificate, and says so", async () => {
  const warnings: unknown[] = [];
  const logger = { ...silent, warn: (_: string, fields?: Record<string, unknown>) => warnings.push(fields) };
  const ports = { clock: new Today(), logger };
  const certificates = listenerCertificates(path.join(root, "none"), { listeners: [outside], api: null }, ports);
  const certified = whenCertified([outside], certificates, ports);
  await ports.clock.advance(31_000);
  await certified;
  expect(warnings).toEqual([{ listener: "outside", host: "192.0.2.7" }]);
});
