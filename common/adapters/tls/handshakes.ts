import type { Socket } from "node:net";
import { createSecureContext, type SecureContext, TLSSocket } from "node:tls";
import type { Logger } from "../../base/logging.ts";
import type { StartTls } from "../tcp-listener.ts";
import { ClientCertificate } from "./client-certificate.ts";
import { type Certificates, type Credentials, isPlaintextPeerError } from "./credentials.ts";
import { subjectOf } from "./distinguished-name.ts";
import { type Alert, alertFor, alerts, FatalAlert } from "./fatal-alert.ts";

/** Time for a handshake. Node has no limit for a TLSSocket that is made by hand. */
const HANDSHAKE_MS_MAX = 10_000;
/** An unfinished handshake holds about 30 kB. A client that wants to connect finishes it within milliseconds. */
const UNFINISHED_MAX = 2000;
/**
 * Node's objects of a closed TLS connection survive the collection of young objects, which has to copy them. Left to
 * V8, those of over a hundred add up to a pause of several milliseconds for all other clients (docs/adr/0009).
 */
const HANDSHAKES_PER_COLLECTION = 32;

function collectYoung(): void {
  globalThis.gc?.({ type: "minor" });
}

/** A method of TLS sockets that Node does not document. */
interface Handle {
  /** What OpenSSL found wrong with the client's certificate. */
  verifyError(): NodeJS.ErrnoException | null | undefined;
}

export interface HandshakeOptions {
  /**
   * Asks for a client certificate. A client without one may connect: the kubelet has none. A certificate that is not of
   * a process of the same cluster ends the connection; otherwise `clusterOf` names the cluster.
   */
  readonly isBetweenProcesses: boolean;
  /** Of other clients. Left out: they are not asked for any. */
  readonly clientCertificates?: ClientCertificates | undefined;
  /** Whether a trusted certificate names a user. If not, the client gets an alert, and `onOpen` must close it. */
  readonly namesUser?: ((subject: string) => boolean) | undefined;
  /** Reports a client that is closed because it lacks TLS or a certificate. If omitted, a general line is logged. */
  readonly onMissing?: OnMissing | undefined;
}

/** @param remote  the client's address and port. */
export type OnMissing = (missing: "tls" | "certificate", remote: string) => void;

/** `requested`: a client without a certificate may connect. One that nobody trusted has signed ends the connection. */
export type ClientCertificates = "requested" | "required";

/** By connection: the cluster whose certificate its client has shown. */
const clusters = new WeakMap<object, string>();

/** Host name of the cluster (see `processHostOf`) to which the client belongs; null if it showed no certificate. */
export const clusterOf = (socket: object): string | null => clusters.get(socket) ?? null;

const clientCertificatesBySocket = new WeakMap<object, ClientCertificate>();

/** The verified certificate that the client of a connection presented; null if it presented none. */
export const clientCertificateOf = (socket: object): ClientCertificate | null =>
  clientCertificatesBySocket.get(socket) ?? null;

/** For a handshake in which the client has yet to say which server it wants. */
const NO_CERTIFICATE = createSecureContext({ ca: [], minVersion: "TLSv1.2" });

/**
 * Starts TLS on connections that were accepted. A TLSSocket that is made by hand accepts every client certificate and
 * waits for ever, so both are checked here.
 */
export class Handshakes {
  readonly #logger: Logger;
  readonly #limits: { readonly msMax: number; readonly countMax: number };
  /** Oldest first. */
  readonly #unfinished = new Set<TLSSocket>();
  #begun = 0;

  /** @param logger  must limit its lines: every client can cause them. */
  constructor(logger: Logger, { msMax = HANDSHAKE_MS_MAX, countMax = UNFINISHED_MAX } = {}) {
    this.#logger = logger;
    this.#limits = { msMax, countMax };
  }

  /** Each connection uses the certificate of the moment. Without one it is closed. */
  with(certificates: Certificates, options: HandshakeOptions): StartTls {
    return (accepted, onOpen) => {
      const credentials = certificates.current;
      if (credentials === null) accepted.destroy();
      else this.#begin(accepted, { ...options, context: credentials.context, find: () => credentials }, onOpen);
    };
  }

  /** For a process that belongs to several clusters: the client names one (RFC 6066, 3: server name indication). */
  withNames(find: (host: string) => Credentials | null): StartTls {
    return (accepted, onOpen) =>
      this.#begin(accepted, { isBetweenProcesses: true, context: NO_CERTIFICATE, find }, onOpen);
  }

  /** Calls `onOpen` in the turn in which the handshake ends, before the client's first byte is delivered. */
  #begin(
    accepted: Socket,
    {
      context,
      find,
      isBetweenProcesses,
      clientCertificates,
      namesUser,
      onMissing = this.#logMissing,
    }: HandshakeOptions & {
      context: SecureContext;
      find: (host: string) => Credentials | null;
    },
    onOpen: Parameters<StartTls>[1],
  ): void {
    if (++this.#begun % HANDSHAKES_PER_COLLECTION === 0) setImmediate(collectYoung);
    const socket = new TLSSocket(accepted, {
      isServer: true,
      secureContext: context,
      SNICallback: (host, done) => done(null, find(host)?.context),
      requestCert: isBetweenProcesses || clientCertificates !== undefined,
      rejectUnauthorized: false,
    });
    const fatalAlert = clientCertificates === undefined ? null : new FatalAlert(socket, accepted);
    const remote = `${accepted.remoteAddress ?? "unknown"}:${accepted.remotePort ?? 0}`;
    const timer = setTimeout(() => socket.destroy(), this.#limits.msMax);
    const fail = (error: NodeJS.ErrnoException): void => {
      if (this.#unfinished.delete(socket)) {
        // A certificate with a wrong signature leaves an error in OpenSSL's queue. If the rest of the client's flight
        // has not arrived yet, Node takes that for a failed handshake, and OpenSSL sends no alert.
        if (isCryptoError(error)) fatalAlert?.sendAfterError(alerts.badCertificate);
        this.#log(error, { remote, onMissing });
      }
      socket.destroy();
    };
    const finish = (): void => {
      clearTimeout(timer);
      this.#unfinished.delete(socket);
      fatalAlert?.dispose();
    };
    socket.on("error", fail);
    // Only the servers of node:tls turn this event into "error".
    socket.on("_tlsError", fail);
    socket.on("close", finish);
    socket.once("secure", () => {
      const alert = fatalAlert && this.#verify(socket, { remote, isRequired: clientCertificates === "required" });
      if (alert === alerts.certificateRequired) onMissing("certificate", remote);
      if (alert !== null) {
        fatalAlert?.send(alert);
        // Closing with unread bytes would reset the connection, and the client could lose the alert. Until the client
        // closes, the connection counts as an unfinished handshake.
        return void socket.on("end", () => socket.destroy()).resume();
      }
      const subject = clientCertificateOf(socket)?.subject ?? null;
      if (subject !== null && namesUser?.(subject) === false) fatalAlert?.send(alerts.accessDenied);
      finish();
      const refusal = isBetweenProcesses ? refusalOf(socket, find(socket.servername || "")?.cluster ?? "") : null;
      if (refusal === null) return onOpen(socket, subject);
      this.#logger.warn("peer certificate is not from this cluster; closing", { remote, ...refusal });
      socket.destroy();
    });
    this.#unfinished.add(socket);
    if (this.#unfinished.size > this.#limits.countMax) this.#unfinished.values().next().value?.destroy();
  }

  /** Verifies the client's certificate before any request is read. @returns the alert that rejects it, or null. */
  #verify(socket: TLSSocket, { remote, isRequired }: { remote: string; isRequired: boolean }): Alert | null {
    const leaf = socket.getPeerX509Certificate();
    if (leaf === undefined) return isRequired ? alerts.certificateRequired : null;
    const subject = subjectOf(leaf);
    if (subject === null) {
      this.#logger.warn("a client's certificate is not trusted; closing", { remote, reason: "not encoded in DER" });
      return alerts.badCertificate;
    }
    const fault = faultOf(socket);
    if (fault === null) {
      clientCertificatesBySocket.set(socket, new ClientCertificate(leaf, subject));
      return null;
    }
    this.#logger.warn("a client's certificate is not trusted; closing", { remote, subject, reason: fault.message });
    return alertFor(fault);
  }

  readonly #logMissing: OnMissing = (missing, remote) => {
    if (missing === "tls") this.#logger.warn("plaintext client connected to a TLS port; closing", { remote });
    else this.#logger.warn("client presented no certificate; closing", { remote });
  };

  #log(
    { code, message }: NodeJS.ErrnoException,
    { remote, onMissing }: { remote: string; onMissing: OnMissing },
  ): void {
    // Load balancers connect only to see whether the port is open.
    if (code === "ECONNRESET" || code === "EPIPE") return;
    if (isPlaintextPeerError(code)) onMissing("tls", remote);
    else this.#logger.warn("a TLS handshake failed; closing", { remote, reason: code ?? message });
  }
}

/** An error of OpenSSL that is not about the TLS protocol. */
const isCryptoError = ({ library }: Error & { library?: string }): boolean =>
  library !== undefined && library !== "SSL routines";

/** What OpenSSL found wrong with the client's certificate. Node crashes if this is called before the handshake. */
const faultOf = (socket: TLSSocket): NodeJS.ErrnoException | null =>
  (socket as unknown as { _handle: Handle })._handle.verifyError() ?? null;

/** Null if the client may connect. Remembers that it belongs to `cluster` if it showed a certificate. */
function refusalOf(socket: TLSSocket, cluster: string): { subject: string; reason: string } | null {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return null;
  const { subject } = certificate;
  const fault = faultOf(socket);
  if (fault !== null) return { subject, reason: fault.message };
  if (certificate.checkHost(cluster, { subject: "never" }) === undefined) {
    return { subject, reason: `it is not valid for ${cluster}` };
  }
  clusters.set(socket, cluster);
  return null;
}
