import { afterAll, expect, test } from "@jest/globals";
import { generateKeyPairSync } from "node:crypto";
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { silent } from "../../base/logging.ts";
import { FakeClock } from "../../base/testing/fake-clock.ts";
import { newCertificate } from "./authority.ts";
import { CertificateFolder } from "./certificate-folder.ts";
import type { CertificateFiles } from "./credentials.ts";
import { authorityOf, processFiles, thisHour } from "./testing/certificates.ts";

const root = mkdtempSync(path.join(tmpdir(), "tidemark-certificates-"));
afterAll(() => rmSync(root, { recursive: true }));

function write(folder: string, { chain, key, authorities }: CertificateFiles): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, "tls.crt"), chain);
  writeFileSync(path.join(folder, "tls.key"), key);
  writeFileSync(path.join(folder, "ca.crt"), authorities);
}

/** A clock of today, so that certificates count. */
class Today extends FakeClock {
  override now(): number {
    return Date.now();
  }
}

function watched(name: string) {
  const folder = path.join(root, name);
  const clock = new Today();
  const errors: unknown[] = [];
  const logger = { ...silent, error: (_: string, fields?: Record<string, unknown>) => errors.push(fields?.["reason"]) };
  const certificates = new CertificateFolder(folder, { clock, logger });
  const later = () => {
    clock.jump(5000);
    return certificates.current;
  };
  return { folder, certificates, errors, later };
}

test("a new certificate is used within five seconds", async () => {
  const { folder, certificates, later } = watched("renewed");
  expect(certificates.current).toBeNull();
  const authority = await authorityOf("a");
  write(folder, await processFiles(authority));
  expect(certificates.current).toBeNull();
  const first = later();
  expect(first?.cluster).toBe("shop.tidemark.internal");
  expect(later()).toBe(first);
  write(folder, await processFiles(authority));
  expect(certificates.current).toBe(first);
  expect(later()).not.toBe(first);
});

test("if only one of certificate and key has changed, the previous pair is still used", async () => {
  const { folder, errors, later } = watched("half");
  const authority = await authorityOf("a");
  const files = await processFiles(authority);
  write(folder, files);
  const first = later();
  expect(first).not.toBeNull();
  const renewed = await processFiles(authority);
  write(folder, { ...files, chain: renewed.chain });
  expect([later(), later()]).toEqual([first, first]);
  expect(errors).toEqual(["the private key does not match the certificate"]);
  // OpenSSL takes a key of another type, and then every handshake fails.
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  write(folder, { ...files, key: privateKey.export({ format: "pem", type: "pkcs8" }) as string });
  expect(later()).toBe(first);
  write(folder, renewed);
  expect(later()).not.toBe(first);
  expect(errors).toHaveLength(1);
});

test("an expired, future, foreign or damaged certificate does not replace a valid one", async () => {
  const { folder, errors, later } = watched("dates");
  const authority = await authorityOf("a");
  write(folder, await processFiles(authority));
  const first = later();
  const { fromMs, toMs } = thisHour();
  write(folder, await processFiles(authority, { validity: { fromMs, toMs: fromMs + 1000 } }));
  expect(later()).toBe(first);
  write(folder, await processFiles(authority, { validity: { fromMs: toMs, toMs: toMs + 1000 } }));
  expect(later()).toBe(first);
  const foreign = await newCertificate(authority, { name: "shop", hosts: ["shop.example.org"], validity: thisHour() });
  write(folder, { chain: foreign.certificate, key: foreign.key, authorities: authority.certificate });
  expect(later()).toBe(first);
  write(folder, { ...(await processFiles(authority)), chain: "none" });
  expect(later()).toBe(first);
  expect(errors).toEqual([
    expect.stringContaining("the certificate expired at 20"),
    expect.stringContaining("the certificate is not valid before 20"),
    "the certificate does not identify a cluster: it must be valid for NAME.tidemark.internal",
    "the certificate cannot be read: it must be PEM",
  ]);
});

test("all files are read from the same version of a Secret", async () => {
  const { folder, errors, later } = watched("secret");
  const authority = await authorityOf("a");
  const name = (moment: string) => path.join(folder, moment);
  write(name("..1"), await processFiles(authority));
  symlinkSync("..1", name("..data"));
  for (const file of ["tls.crt", "tls.key", "ca.crt"]) symlinkSync(`..data/${file}`, name(file));
  const first = later();
  expect(first).not.toBeNull();
  write(name("..2"), await processFiles(authority));
  symlinkSync("..2", name("..data_tmp"));
  renameSync(name("..data_tmp"), name("..data"));
  rmSync(name("..1"), { recursive: true });
  expect(later()).not.toBe(first);
  expect(errors).toEqual([]);
});

test("a bundle may have several authorities, and text between them", async () => {
  const { folder, errors, later } = watched("bundle");
  const [a, b] = [await authorityOf("a"), await authorityOf("b")];
  write(folder, { ...(await processFiles(b)), authorities: `old\n${a.certificate}\n# new\n${b.certificate}` });
  expect(later()?.cluster).toBe("shop.tidemark.internal");
  expect(errors).toEqual([]);
});
