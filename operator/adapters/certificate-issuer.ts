import { certificateFacts } from "#adapters/tls/credentials.ts";
import { authoritiesIn, filesOf, renewedAuthorities, renewedCertificate, textOf } from "#adapters/tls/renewal.ts";
import type { CertificateFiles, CertificateIssuer } from "../ports/certificate-issuer.ts";
import { chainRejection } from "./chain-verification.ts";

const isSame = (a: CertificateFiles, b: CertificateFiles): boolean =>
  a.chain === b.chain && a.key === b.key && a.authorities === b.authorities;

/** Authorities of the operator's own, one for each cluster. */
export const certificateIssuer: CertificateIssuer = {
  async renewAuthorities(held, of) {
    const before = authoritiesIn(held ?? "");
    const after = await renewedAuthorities(before, of);
    return after === before && held !== null ? held : textOf(after);
  },

  async renewCertificate(held, { authorities: text, ...of }) {
    const authorities = authoritiesIn(text);
    const before = held === null ? null : { certificate: held.chain, key: held.key };
    const files = filesOf(await renewedCertificate(before, { authorities, ...of }), authorities);
    return held !== null && isSame(held, files) ? held : files;
  },

  rejection: chainRejection,

  inspect(files, nowMs) {
    try {
      return certificateFacts(files, nowMs, { isForClients: true });
    } catch (error) {
      return Error.isError(error) ? error.message : String(error);
    }
  },
};
