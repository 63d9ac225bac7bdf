import { X509Certificate } from "node:crypto";
import { certificatesIn } from "./credentials.ts";

/** A client's certificate that OpenSSL has verified against the CAs of a port. */
export class ClientCertificate {
  readonly subject: string;
  readonly #leaf: X509Certificate;
  readonly #verdicts = new Map<string, boolean>();

  /** @param leaf  with the other certificates that the client sent, as `getPeerX509Certificate` returns it. */
  constructor(leaf: X509Certificate, subject: string) {
    this.subject = subject;
    this.#leaf = leaf;
  }

  /**
   * Whether the certificate chains to one of these CAs (PEM). A port that trusts the CAs of several listeners needs
   * this, because OpenSSL does not say which CA it used.
   */
  isTrustedBy(authorities: string): boolean {
    const verdict = this.#verdicts.get(authorities) ?? chainsTo(this.#leaf, authorities);
    this.#verdicts.set(authorities, verdict);
    return verdict;
  }
}

/** Bounds the signatures that one client makes the broker verify. */
const INTERMEDIATES_MAX = 10;

function chainsTo(leaf: X509Certificate, authorities: string): boolean {
  const anchors = certificatesIn(authorities).map((pem) => new X509Certificate(pem));
  // Clients may send any certificates in any order, so each link is verified.
  const sent = new Set<X509Certificate>();
  for (let next = leaf.issuerCertificate; next && sent.size < INTERMEDIATES_MAX; next = next.issuerCertificate) {
    sent.add(next);
  }
  const reached = [leaf];
  for (const one of reached) {
    if (anchors.some((anchor) => anchor.raw.equals(one.raw) || hasIssued({ issuer: anchor, issued: one }))) return true;
    for (const issuer of sent) {
      if (!issuer.ca || !hasIssued({ issuer, issued: one })) continue;
      sent.delete(issuer);
      reached.push(issuer);
    }
  }
  return false;
}

function hasIssued({ issuer, issued }: { issuer: X509Certificate; issued: X509Certificate }): boolean {
  const nowMs = Date.now();
  const isValid = issuer.validFromDate.getTime() <= nowMs && nowMs < issuer.validToDate.getTime();
  return isValid && issued.checkIssued(issuer) && issued.verify(issuer.publicKey);
}
