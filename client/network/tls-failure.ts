import { X509Certificate } from "node:crypto";
import type { ConnectionOptions } from "node:tls";

/** OpenSSL's codes for a certificate of the broker that leads to no trusted CA. */
const UNTRUSTED = /^(UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|.*SELF_SIGNED|CERT_(UNTRUSTED|SIGNATURE_FAILURE)|INVALID_CA)/;
/** Its other codes for a certificate that fails verification. */
const INVALID = /^(CERT_|INVALID_PURPOSE|PATH_LENGTH_EXCEEDED|ERROR_IN_CERT_)/;
/** Alerts by which a broker rejects the client's certificate (RFC 8446, 6.2). */
const REJECTED = /ALERT_(BAD_CERTIFICATE|CERTIFICATE_|UNSUPPORTED_CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED|DECRYPT_ERROR)/;
const NO_AGREEMENT = /ALERT_(HANDSHAKE_FAILURE|PROTOCOL_VERSION|INSUFFICIENT_SECURITY)|UNSUPPORTED_PROTOCOL|NO_CIPHERS/;

const KEYSTORE = "ssl.keystore.* in the file of --command-config";

/** Null unless the client's own certificate is outside its validity period. */
export function expiryOf({ cert }: ConnectionOptions): string | null {
  if (typeof cert !== "string") return null;
  const { validFromDate: from, validToDate: to } = new X509Certificate(cert);
  if (to.getTime() < Date.now()) return `the client certificate expired at ${to.toISOString()}; renew it`;
  return from.getTime() > Date.now() ? `the client certificate is not valid before ${from.toISOString()}` : null;
}

/** The cause of a failed handshake and what to do; null when a retry may succeed. */
export function tlsFailure({ code = "", message }: NodeJS.ErrnoException, tls: ConnectionOptions): string | null {
  if (UNTRUSTED.test(code)) {
    const remedy = "add its CA to ssl.truststore.* in the file of --command-config";
    return `the broker's certificate is not signed by a trusted CA (${code}); ${remedy}`;
  }
  if (code === "CERT_HAS_EXPIRED") return "the broker's certificate or its CA has expired; renew it";
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    const names = message.replace(/^[^:]*: /, "");
    return `the broker's certificate is not valid for this host (${names}); use a host name that it lists`;
  }
  if (INVALID.test(code)) return `the broker's certificate is not valid: ${message} (${code})`;
  const alert = code.replace(/^.*ALERT_|^ERR_SSL_/, "").toLowerCase();
  const hasCertificate = tls.cert !== undefined;
  if (REJECTED.test(code)) {
    if (!hasCertificate) return `the listener requires a client certificate (TLS alert ${alert}); set ${KEYSTORE}`;
    const remedy = "use one signed by a CA that the listener trusts";
    return expiryOf(tls) ?? `the broker rejected the client certificate (TLS alert ${alert}); ${remedy}`;
  }
  if (!NO_AGREEMENT.test(code)) return null;
  // In TLS 1.2 a missing client certificate has no alert of its own.
  const certificate = hasCertificate ? "" : ", and whether the listener requires a client certificate";
  return `the TLS handshake failed (${alert}); check ssl.enabled.protocols and ssl.cipher.suites${certificate}`;
}
