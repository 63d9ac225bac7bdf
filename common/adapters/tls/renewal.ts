import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { type KeyPair, newAuthority, newCertificate, type Validity } from "./authority.ts";
import type { CertificateFiles } from "./credentials.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Certificates begin in the past, because clocks of clients may be late. */
const SKEW_MS = HOUR_MS;
const AUTHORITY_MS = 3650 * DAY_MS;
const CERTIFICATE_MS = 90 * DAY_MS;
/** A certificate is replaced when less than this is left, so that there is time to repair a failed renewal. */
const LEFT_MS_MIN = 30 * DAY_MS;
/** A new authority is trusted for this long before it signs anything, so that all clients can learn of it. */
const PUBLISHED_MS = 30 * DAY_MS;

const validityOf = (nowMs: number, lengthMs: number): Validity => ({ fromMs: nowMs - SKEW_MS, toMs: nowMs + lengthMs });

const endOf = ({ certificate }: KeyPair): number => new X509Certificate(certificate).validToDate.getTime();
const startOf = ({ certificate }: KeyPair): number => new X509Certificate(certificate).validFromDate.getTime();

/**
 * The authorities of a cluster, oldest first. All are trusted; one of them signs. A new one is added while the newest
 * is still valid for longer than a publication and a certificate take.
 * @returns `held` itself if nothing changes.
 */
export async function renewedAuthorities(
  held: readonly KeyPair[],
  { name, nowMs }: { name: string; nowMs: number },
): Promise<readonly KeyPair[]> {
  const standing = held.filter((one) => endOf(one) > nowMs);
  const isLasting = standing.some((one) => endOf(one) > nowMs + PUBLISHED_MS + CERTIFICATE_MS);
  if (isLasting) return standing.length === held.length ? held : standing;
  // Each authority needs its own name.
  const day = new Date(nowMs).toISOString().slice(0, 10);
  return [...standing, await newAuthority(`${name} ${day}`, validityOf(nowMs, AUTHORITY_MS))];
}

function signerOf(authorities: readonly KeyPair[], nowMs: number): KeyPair {
  const isKnown = (one: KeyPair): boolean => startOf(one) + SKEW_MS + PUBLISHED_MS <= nowMs;
  const signer = authorities.findLast(isKnown) ?? authorities[0];
  if (signer === undefined) throw new Error("a CA must exist before certificates are issued");
  return signer;
}

interface Wanted {
  readonly authorities: readonly KeyPair[];
  readonly name: string;
  readonly hosts: readonly string[];
  readonly nowMs: number;
  /** The certificate may have further IP addresses: those of nodes where brokers were before, and may be again. */
  readonly mayKeepAddresses?: boolean;
}

/** @returns `held` itself if it is valid for these hosts, signed by one of the authorities, and not about to expire. */
export async function renewedCertificate(held: KeyPair | null, of: Wanted): Promise<KeyPair> {
  const { authorities, name, hosts, nowMs } = of;
  if (held !== null && isGood(held, of)) return held;
  const signer = signerOf(authorities, nowMs);
  const { fromMs, toMs } = validityOf(nowMs, CERTIFICATE_MS);
  return newCertificate(signer, { name, hosts, validity: { fromMs, toMs: Math.min(toMs, endOf(signer)) } });
}

function isGood(held: KeyPair, { authorities, hosts, nowMs, mayKeepAddresses = false }: Wanted): boolean {
  const own = readCertificate(held.certificate);
  if (own === null || own.validToDate.getTime() < nowMs + LEFT_MS_MIN) return false;
  const isOurs = authorities.some(({ certificate }) => own.verify(new X509Certificate(certificate).publicKey));
  const known = (own.subjectAltName ?? "").split(", ");
  const isFor = (host: string): boolean =>
    isIP(host) === 0 ? known.includes(`DNS:${host}`) : own.checkIP(host) !== undefined;
  const counted = mayKeepAddresses ? known.filter((name) => name.startsWith("DNS:")) : known;
  const needed = mayKeepAddresses ? hosts.filter((host) => isIP(host) === 0) : hosts;
  return isOurs && counted.length === needed.length && hosts.every(isFor);
}

/** The files of a process. */
export const filesOf = (own: KeyPair, authorities: readonly KeyPair[]): CertificateFiles => ({
  chain: own.certificate,
  key: own.key,
  authorities: authorities.map(({ certificate }) => certificate).join(""),
});

const BLOCK = /-----BEGIN [^-]+-----[^-]+-----END [^-]+-----\n?/g;

/** The authorities as one PEM text: each certificate is followed by its key. */
export const textOf = (authorities: readonly KeyPair[]): string =>
  authorities.map(({ certificate, key }) => certificate + key).join("");

/** Reads what `textOf` wrote, without authorities that were damaged since. */
export function authoritiesIn(text: string): KeyPair[] {
  const blocks = text.match(BLOCK) ?? [];
  return blocks.flatMap((block, index) => {
    const key = blocks[index + 1];
    const certificate = readCertificate(block);
    return certificate === null || key === undefined ? [] : [{ certificate: certificate.toString(), key }];
  });
}

/** Null for what is no certificate. */
function readCertificate(text: string): X509Certificate | null {
  try {
    return new X509Certificate(text);
  } catch {
    return null;
  }
}
