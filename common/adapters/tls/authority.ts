import { createHash, createPrivateKey, generateKeyPairSync, type KeyObject, subtle } from "node:crypto";
import { isIP } from "node:net";
import type * as X509 from "@peculiar/x509";
import { assert } from "../../base/assert.ts";

/** A certificate and its private key, both as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** Milliseconds since 1970. Certificates keep whole seconds. */
export interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Limit of RFC 5280. Clients compare the hosts, not this name. */
const NAME_LENGTH_MAX = 64;
const KEY_ID_BYTES = 20;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const CRITICAL = true;

/** The library is large, and needs additions to the global `Reflect`. Only a process that signs loads it. */
async function library(): Promise<typeof X509> {
  await import("reflect-metadata");
  return import("@peculiar/x509");
}

interface Content {
  readonly name: string;
  readonly validity: Validity;
  readonly extensions: readonly X509.Extension[];
  /** If omitted, the certificate is self-signed. */
  readonly issuer?: { readonly name: X509.Name; readonly key: KeyObject };
}

/**
 * A certificate with a new key. Version 0.7.0 does not copy the subject and key id of a CA, but derives them: as a
 * UTF8String, and from SHA-256. The library's defaults differ, and would break every renewal after a rollback.
 */
async function issue({ name, validity, extensions, issuer }: Content): Promise<KeyPair> {
  const x509 = await library();
  const keys = generateKeyPairSync("ec", { namedCurve: ALGORITHM.namedCurve });
  const publicKey = keys.publicKey.export({ format: "der", type: "spki" });
  const keyId = createHash("sha256").update(publicKey).digest().toString("hex", 0, KEY_ID_BYTES);
  const subject = new x509.Name([{ CN: [{ utf8String: name.slice(0, NAME_LENGTH_MAX) }] }]);
  const signingKey = (issuer?.key ?? keys.privateKey).export({ format: "der", type: "pkcs8" });
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.name ?? subject,
    notBefore: new Date(validity.fromMs),
    notAfter: new Date(validity.toMs),
    extensions: [...extensions, new x509.SubjectKeyIdentifierExtension(keyId)],
    publicKey,
    signingKey: await subtle.importKey("pkcs8", signingKey, ALGORITHM, false, ["sign"]),
    signingAlgorithm: ALGORITHM,
  });
  const key = keys.privateKey.export({ format: "pem", type: "pkcs8" }) as string;
  return { certificate: `${certificate.toString("pem")}\n`, key };
}

/** An authority that cannot sign other authorities. Give each authority of a cluster its own name. */
export async function newAuthority(name: string, validity: Validity): Promise<KeyPair> {
  const x509 = await library();
  const extensions = [
    new x509.BasicConstraintsExtension(true, 0, CRITICAL),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, CRITICAL),
  ];
  return issue({ name, validity, extensions });
}

/**
 * A certificate with a new key, for servers and clients.
 * @param authority  made by `newAuthority`.
 * @param hosts  names and IP addresses that it is valid for; "*.example.org" covers one level.
 */
export async function newCertificate(
  authority: KeyPair,
  { name, hosts, validity }: { name: string; hosts: readonly string[]; validity: Validity },
): Promise<KeyPair> {
  const x509 = await library();
  // Clients find the issuer by its subject and key id, so both are copied from the CA certificate.
  const ca = new x509.X509Certificate(authority.certificate);
  const caKeyId = ca.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  assert(caKeyId !== undefined, "a CA certificate has a subject key id");
  const extensions = [
    new x509.BasicConstraintsExtension(false, undefined, CRITICAL),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, CRITICAL),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    new x509.AuthorityKeyIdentifierExtension(caKeyId),
    new x509.SubjectAlternativeNameExtension(hosts.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value }))),
  ];
  return issue({ name, validity, extensions, issuer: { name: ca.subjectName, key: createPrivateKey(authority.key) } });
}
