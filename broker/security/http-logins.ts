import { type ScramMechanism, scramMechanismNames } from "#contract/users.ts";
import type { ListenerLogins } from "./authentication.ts";
import type { CertificateRules } from "./certificate-names.ts";

/*
 * The HTTP API has no authentication settings of its own. It admits a client only if one of the Kafka listeners would
 * admit the same credentials with the same certificate.
 */

/** A certificate that a client presented, and that the CA of at least one listener has signed. */
export interface PresentedCertificate {
  readonly subject: string;
  /** @param authorities  CA certificates, as PEM. */
  isTrustedBy(authorities: string): boolean;
}

/**
 * How the HTTPS port asks for client certificates; null: it does not.
 * @param all  of every listener; null for one without authentication.
 */
export function httpCertificateRules(
  all: readonly (ListenerLogins | null)[],
): Pick<CertificateRules, "isRequired" | "authorities"> | null {
  const authorities = new Set(all.flatMap((logins) => logins?.certificates?.authorities ?? []));
  if (authorities.size === 0) return null;
  const isRequired = all.every((logins) => logins?.certificates?.isRequired === true);
  return { isRequired, authorities: [...authorities].join("\n") };
}

/** The listeners whose client certificate settings a client meets. */
export const listenersOpenTo = (
  all: readonly ListenerLogins[],
  certificate: PresentedCertificate | null,
): readonly ListenerLogins[] =>
  all.filter(({ certificates }) => {
    if (certificates === undefined) return true;
    return certificate === null ? !certificates.isRequired : certificate.isTrustedBy(certificates.authorities);
  });

/** The SCRAM credentials that verify an HTTP Basic password. Empty if none of the listeners accepts passwords. */
export const passwordMechanismsOf = (listeners: readonly ListenerLogins[]): readonly ScramMechanism[] =>
  scramMechanismNames.filter((scram) =>
    listeners.some(({ mechanisms }) => mechanisms.includes(scram) || mechanisms.includes("PLAIN")),
  );
