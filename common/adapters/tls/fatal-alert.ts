import { createCipheriv, createHmac } from "node:crypto";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

/** RFC 8446, 6. */
export const alerts = {
  handshakeFailure: 40,
  badCertificate: 42,
  unsupportedCertificate: 43,
  certificateExpired: 45,
  unknownCa: 48,
  accessDenied: 49,
  certificateRequired: 116,
} as const;
export type Alert = (typeof alerts)[keyof typeof alerts];

/** By OpenSSL's verification error, as OpenSSL itself chooses. */
const alertsByError: ReadonlyMap<string | undefined, Alert> = new Map([
  ["CERT_HAS_EXPIRED", alerts.certificateExpired],
  ["INVALID_PURPOSE", alerts.unsupportedCertificate],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", alerts.unknownCa],
  ["SELF_SIGNED_CERT_IN_CHAIN", alerts.unknownCa],
  ["UNABLE_TO_GET_ISSUER_CERT", alerts.unknownCa],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", alerts.unknownCa],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", alerts.unknownCa],
  ["INVALID_CA", alerts.unknownCa],
]);

export const alertFor = ({ code }: NodeJS.ErrnoException): Alert => alertsByError.get(code) ?? alerts.badCertificate;

const FATAL = 2;
const ALERT = 21;
const APPLICATION_DATA = 23;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;
const SERVER_SECRET = /^SERVER_TRAFFIC_SECRET_0 [0-9a-f]+ ([0-9a-f]+)/;

interface Suite {
  readonly cipher: string;
  readonly hash: string;
  readonly keyBytes: number;
}

/** The cipher suites of TLS 1.3 that Node enables. */
const suites: ReadonlyMap<string, Suite> = new Map([
  ["TLS_AES_128_GCM_SHA256", { cipher: "aes-128-gcm", hash: "sha256", keyBytes: 16 }],
  ["TLS_AES_256_GCM_SHA384", { cipher: "aes-256-gcm", hash: "sha384", keyBytes: 32 }],
  ["TLS_CHACHA20_POLY1305_SHA256", { cipher: "chacha20-poly1305", hash: "sha256", keyBytes: 32 }],
]);

/**
 * Rejects a client with a fatal TLS alert. Clients treat an alert as an authentication failure, but retry for ever when
 * the connection is only closed. Node lets every client certificate pass OpenSSL's handshake and has no API to send an
 * alert afterwards, so the record is built here (docs/adr/0040).
 */
export class FatalAlert {
  readonly #socket: TLSSocket;
  readonly #transport: Socket;
  #secret: Buffer | null = null;
  /** TLS 1.3: what the transport had sent after the server's Finished. Anything more is under the application keys. */
  #handshakeBytes = -1;

  /** To be created before the handshake. @param transport  the TCP connection under `socket`. */
  constructor(socket: TLSSocket, transport: Socket) {
    this.#socket = socket;
    this.#transport = transport;
    const onKeylog = (line: Buffer): void => {
      const secret = SERVER_SECRET.exec(line.toString("latin1"))?.[1];
      if (secret === undefined) return;
      this.#secret = Buffer.from(secret, "hex");
      socket.off("keylog", onKeylog);
      setImmediate(() => (this.#handshakeBytes = transport.bytesWritten));
    };
    socket.on("keylog", onKeylog);
  }

  /**
   * Sends the alert and ends the sending side of the connection. To be called within the event `secure`: OpenSSL has
   * then sent neither its ChangeCipherSpec (TLS 1.2) nor a record under the application keys (TLS 1.3).
   */
  send(alert: Alert): void {
    const record = this.#recordOf(alert);
    if (record !== null) this.#transport.write(record);
    // `end` would wait for the next tick. By then OpenSSL would have sent a session ticket under the same nonce.
    this.#transport._final(() => {});
  }

  /** The same within the event `error` of a handshake, unless OpenSSL has used the nonce for an alert of its own. */
  sendAfterError(alert: Alert): void {
    const isNonceUnused = this.#secret !== null && this.#transport.bytesWritten === this.#handshakeBytes;
    if (isNonceUnused || this.#socket.getProtocol() === "TLSv1.2") this.send(alert);
  }

  /** Erases the traffic secret. */
  dispose(): void {
    this.#secret?.fill(0);
    this.#secret = null;
  }

  #recordOf(alert: Alert): Buffer | null {
    if (this.#socket.getProtocol() !== "TLSv1.3") {
      const known = alert === alerts.certificateRequired ? alerts.handshakeFailure : alert;
      return Buffer.concat([headerOf(ALERT, 2), Buffer.of(FATAL, known)]);
    }
    const suite = suites.get(this.#socket.getCipher().standardName);
    return suite === undefined || this.#secret === null ? null : encrypted(alert, suite, this.#secret);
  }
}

const headerOf = (type: number, lengthBytes: number): Buffer => Buffer.of(type, 3, 3, 0, lengthBytes);

/** The first record under a traffic secret: its sequence number is 0, so the nonce is the IV. RFC 8446, 5.2 and 7.3. */
function encrypted(alert: Alert, { cipher: name, hash, keyBytes }: Suite, secret: Buffer): Buffer {
  // HKDF-Expand-Label with an empty context, for at most one block of output.
  const expand = (label: string, bytes: number): Buffer =>
    createHmac(hash, secret)
      .update(Buffer.of(0, bytes, label.length, ...Buffer.from(label), 0, 1))
      .digest()
      .subarray(0, bytes);
  const content = Buffer.of(FATAL, alert, ALERT);
  const header = headerOf(APPLICATION_DATA, content.length + TAG_BYTES);
  const cipher = createCipheriv(name as "aes-128-gcm", expand("tls13 key", keyBytes), expand("tls13 iv", NONCE_BYTES), {
    authTagLength: TAG_BYTES,
  }).setAAD(header);
  return Buffer.concat([header, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}
