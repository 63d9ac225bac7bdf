import { constants, createPrivateKey, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext } from "node:tls";
import { TidemarkError } from "../../base/errors.ts";
import { processHostIn, processHostOf } from "../../contract/process-host.ts";

/** Certificate, key and trusted authorities as PEM, as in a Secret of type kubernetes.io/tls. */
export interface CertificateFiles {
  /** The process's own certificate, then the intermediate ones. */
  readonly chain: string;
  readonly key: string;
  /** Each of these certificates is trusted, also an intermediate one without its root. */
  readonly authorities: string;
}

/** What is known of a certificate that can be used. */
export interface CertificateFacts {
  /** Host name by which the processes of a cluster verify each other; "" in a certificate that is for clients only. */
  readonly cluster: string;
  readonly validFromMs: number;
  readonly validToMs: number;
  /** Whether clients that connect to this name or IP address accept the certificate. */
  covers(host: string): boolean;
}

/** What a handshake needs. */
export interface Credentials extends CertificateFacts {
  readonly context: SecureContext;
}

/** Credentials that may change while the process runs. */
export interface Certificates {
  /** Null while there are none. */
  readonly current: Credentials | null;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const refuse = (what: string, cause?: unknown): never => {
  throw new TidemarkError("BAD_INPUT", what, { cause });
};

function parsed<T>(what: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    return refuse(`${what} cannot be read: it must be PEM`, error);
  }
}

/** The PEM blocks of certificates in a text. */
export const certificatesIn = (text: string): string[] => text.match(CERTIFICATE) ?? [];

/**
 * Checks the files. OpenSSL itself would accept a key of another type than the certificate's, and then fail every
 * handshake.
 * @param isForClients  only clients will see the certificate: it need not name the cluster.
 * @throws TidemarkError BAD_INPUT that says what is wrong.
 */
export function certificateFacts(
  { chain, key, authorities }: CertificateFiles,
  nowMs: number,
  { isForClients = false } = {},
): CertificateFacts {
  const own = parsed("the certificate", () => new X509Certificate(chain));
  for (const one of certificatesIn(chain)) parsed("an intermediate certificate", () => new X509Certificate(one));
  const privateKey = parsed("the private key", () => createPrivateKey(key));
  if (!own.checkPrivateKey(privateKey)) refuse("the private key does not match the certificate");
  const [fromMs, toMs] = [own.validFromDate.getTime(), own.validToDate.getTime()];
  if (nowMs < fromMs) refuse(`the certificate is not valid before ${own.validFromDate.toISOString()}`);
  if (nowMs >= toMs) refuse(`the certificate expired at ${own.validToDate.toISOString()}`);
  const cluster = processHostIn((own.subjectAltName ?? "").split(", ").map((name) => name.replace(/^DNS:/, "")));
  if (cluster === "" && !isForClients)
    refuse(`the certificate does not identify a cluster: it must be valid for ${processHostOf("NAME")}`);
  for (const one of certificatesIn(authorities)) {
    parsed("a CA certificate", () => new X509Certificate(one));
  }
  return {
    cluster,
    validFromMs: fromMs,
    validToMs: toMs,
    covers: (host) => (isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) !== undefined,
  };
}

/** Checks the files as `certificateFacts`, and loads them. @throws TidemarkError BAD_INPUT that says what is wrong. */
export function credentialsOf(
  files: CertificateFiles,
  nowMs: number,
  options: { isForClients?: boolean } = {},
): Credentials {
  const { chain, key, authorities } = files;
  const facts = certificateFacts(files, nowMs, options);
  return { ...facts, context: contextOf({ chain, key, trusted: certificatesIn(authorities) }) };
}

const AES_128 = "TLS_AES_128_GCM_SHA256";
/** Node's ciphers, with the fastest one of TLS 1.3 first. */
const CIPHERS = DEFAULT_CIPHERS.split(":")
  .toSorted((a, b) => Number(b === AES_128) - Number(a === AES_128))
  .join(":");
/** The server chooses: Java clients name AES-256 first. A client that names ChaCha20 first gets it, as it lacks AES. */
const SERVER_CHOOSES = constants.SSL_OP_CIPHER_SERVER_PREFERENCE | constants.SSL_OP_PRIORITIZE_CHACHA;

function contextOf({ chain, key, trusted }: { chain: string; key: string; trusted: string[] }): SecureContext {
  return createSecureContext({
    cert: chain,
    key,
    // If this were undefined, Node would trust all public authorities.
    ca: trusted,
    allowPartialTrustChain: true,
    minVersion: "TLSv1.2",
    ciphers: CIPHERS,
    // A client could resume its session after its authority was removed.
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET | SERVER_CHOOSES,
  });
}

const NO_TLS: ReadonlySet<string | undefined> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
  "ERR_SSL_HTTP_REQUEST",
]);

/** The handshake failed with that error because the other side does not speak TLS. */
export const isPlaintextPeerError = (errorCode: string | undefined): boolean => NO_TLS.has(errorCode);
