import type { Logger } from "../../base/logging.ts";
import type { StartTls } from "../tcp-listener.ts";
import type { Certificates } from "./credentials.ts";
import { type HandshakeOptions, Handshakes } from "./handshakes.ts";
import type { PeerTls } from "./peer-tls.ts";

/** The TLS of a broker or controller, with the other processes of the cluster and with clients. */
export class ProcessTls {
  /** For connections to other processes; null: they are plaintext. */
  readonly tls: PeerTls | null;
  /** For the port where other processes connect; undefined: it accepts plaintext only. */
  readonly startTls: StartTls | undefined;
  readonly #handshakes: Handshakes;

  /**
   * @param certificates  for the other processes; null: no TLS with them.
   * @param logger  must limit its lines: every client can cause them.
   */
  constructor(
    certificates: Certificates | null,
    { logger, allowsPlaintext }: { logger: Logger; allowsPlaintext: () => boolean },
  ) {
    this.#handshakes = new Handshakes(logger);
    this.tls = certificates === null ? null : { certificates, allowsPlaintext };
    this.startTls =
      certificates === null ? undefined : this.#handshakes.with(certificates, { isBetweenProcesses: true });
  }

  /** For a RequestGuard: the request comes from a process of the cluster, or plaintext is allowed. */
  readonly mayPass = ({ clusterHost }: { clusterHost: string | null }): boolean =>
    this.tls === null || clusterHost !== null || this.tls.allowsPlaintext();

  /** For a port of clients. `certificates` undefined: it is a plaintext port. */
  startClientTls(
    certificates: Certificates | undefined,
    options: Omit<HandshakeOptions, "isBetweenProcesses"> = {},
  ): StartTls | undefined {
    return certificates && this.#handshakes.with(certificates, { ...options, isBetweenProcesses: false });
  }
}
