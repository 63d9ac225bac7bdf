import { processHostOf } from "#contract/process-host.ts";
import { createPrivateKey, sign, verify, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import path from "node:path";
import type { KeyPair } from "#adapters/tls/authority.ts";
import { type Credentials, credentialsOf } from "#adapters/tls/credentials.ts";
import { authoritiesIn, filesOf, renewedAuthorities, renewedCertificate, textOf } from "#adapters/tls/renewal.ts";
import { makeFolder, readText, writeSecretFile } from "./files.ts";

const CA_FILE = "authorities.pem";
/** Hosts by which clients on this machine reach brokers. */
const HOSTS = ["localhost", "127.0.0.1", "::1"];

const folderOf = (data: string): string => path.join(data, "tls");

/** Folder with the certificate of the processes; null if they do not speak TLS. */
export const tlsFolderOf = (data: string): string | null =>
  [CA_FILE, "ca.crt"].some((file) => existsSync(path.join(folderOf(data), file))) ? folderOf(data) : null;

/** Whether the key makes signatures that the certificate verifies. */
function isKeyOfCertificate({ certificate, key }: KeyPair): boolean {
  try {
    const probe = Buffer.from("probe");
    const parsed = new X509Certificate(certificate);
    const privateKey = createPrivateKey(key);
    // A key file holds the public key too, and `checkPrivateKey` compares only that.
    return (
      parsed.checkPrivateKey(privateKey) && verify("sha256", probe, parsed.publicKey, sign("sha256", probe, privateKey))
    );
  } catch {
    return false;
  }
}

function isIntactCa(authority: KeyPair): boolean {
  if (!isKeyOfCertificate(authority)) return false;
  const certificate = new X509Certificate(authority.certificate);
  return certificate.verify(certificate.publicKey);
}

function certificateIn(folder: string): KeyPair | null {
  const certificate = readText(path.join(folder, "tls.crt"));
  const key = readText(path.join(folder, "tls.key"));
  return certificate === null || key === null ? null : { certificate, key };
}

/** Credentials for requests to the processes; null if they do not speak TLS. */
export function credentialsIn(data: string): Credentials | null {
  const folder = tlsFolderOf(data);
  const own = folder === null ? null : certificateIn(folder);
  if (folder === null || own === null) return null;
  const authorities = readText(path.join(folder, "ca.crt")) ?? "";
  return credentialsOf({ chain: own.certificate, key: own.key, authorities }, Date.now());
}

/** What clients trust, in PEM; null if the processes do not speak TLS. */
export function caCertificatesOf(data: string): string | null {
  const folder = tlsFolderOf(data);
  return folder === null ? null : readText(path.join(folder, "ca.crt"));
}

/**
 * Creates authority and certificate, or renews what is about to expire. Running processes read the
 * new files. Damaged files are replaced.
 * @param options.checksKey  false while an administrator may be replacing certificate and key, one after the other.
 * @returns true if no CA was intact: clients must be given the new CA certificate.
 * @throws TidemarkError DISK_FULL, DISK_FAILED
 */
export async function renewTls(
  data: string,
  name: string,
  { checksKey = true, advertisedHosts = [] }: { checksKey?: boolean; advertisedHosts?: readonly string[] } = {},
): Promise<boolean> {
  const folder = folderOf(data);
  const nowMs = Date.now();
  const hadCa = tlsFolderOf(data) !== null;
  makeFolder(folder);
  const write = (file: string, text: string): void => {
    if (readText(file)?.trimEnd() !== text.trimEnd()) writeSecretFile(file, text.trimEnd());
  };
  const held = authoritiesIn(readText(path.join(folder, CA_FILE)) ?? "").filter(isIntactCa);
  const authorities = await renewedAuthorities(held, { name: `Tidemark ${name}`, nowMs });
  const hosts = [...new Set([processHostOf(name), ...HOSTS, ...advertisedHosts])];
  const stored = certificateIn(folder);
  const isUsable = stored !== null && (!checksKey || isKeyOfCertificate(stored));
  const own = await renewedCertificate(isUsable ? stored : null, {
    authorities,
    name,
    hosts,
    nowMs,
  });
  const files = filesOf(own, authorities);
  // Processes must trust a new authority before one of them shows a certificate of it.
  write(path.join(folder, "ca.crt"), files.authorities);
  write(path.join(folder, "tls.crt"), files.chain);
  write(path.join(folder, "tls.key"), files.key);
  write(path.join(folder, CA_FILE), textOf(authorities));
  return hadCa && held.length === 0;
}
