import type { CertificateFiles, CertificateIssuer } from "../../../ports/certificate-issuer.ts";
import type { KeptCertificate } from "../../../specs/listener-certificates.ts";

export interface Replacement {
  readonly before: KeptCertificate;
  readonly after: CertificateFiles;
  /** Host names that clients verify. */
  readonly hosts: readonly string[];
  readonly nowMs: number;
}

/** Why clients that accept a listener's present certificate would reject its replacement; null if they would not. */
export function regressionOf(issuer: CertificateIssuer, { before, after, hosts, nowMs }: Replacement): string | null {
  if (before.chain === after.chain) return null;
  const [present, next] = [issuer.inspect(before, nowMs), issuer.inspect(after, nowMs)];
  // An expired certificate is not worth keeping, and an unusable replacement is rejected for its own reason.
  if (typeof present === "string" || typeof next === "string") return null;
  const lost = hosts.find((host) => present.covers(host) && !next.covers(host));
  if (lost !== undefined) return `the certificate is not valid for ${lost}, which clients verify`;
  // Without ca.crt clients rely on CAs that the operator does not know.
  const trustOf = ({ authorities }: CertificateFiles): string =>
    authorities === "" ? "" : [authorities, before.authorities, before.earlier].join("\n");
  if (issuer.rejection({ chain: before.chain, trusted: trustOf(before) }) !== null) return null;
  return issuer.rejection({ chain: after.chain, trusted: trustOf(after) });
}
