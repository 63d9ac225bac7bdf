import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { SaslMechanism } from "#contract/users.ts";

/** A client that retries is logged again after this time. */
const PERIOD_MS = 60_000;
/** Beyond this number of clients in one period, only the logger's own limit applies. */
const REMEMBERED_MAX = 1000;

const MESSAGES = {
  tls: "client connected without TLS; closing the connection",
  certificate: "client presented no certificate; closing the connection",
  sasl: "client sent a request without SASL authentication; closing the connection",
  httpCredentials: "HTTP request has no credentials; responding with 401",
} as const;

export type Missing = keyof typeof MESSAGES;

/** The name of the HTTP API in the field `listener`. */
export const HTTP_LISTENER = "HTTP API";

interface RejectedClient {
  readonly listener: string;
  /** The client's address, without the port. */
  readonly host: string;
  /** What the client must set. */
  readonly needs: string;
}

/** Logs what a client lacks, once a minute for each address and listener: such clients retry many times a second. */
export class MissingSecurityLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #logged = new Set<string>();
  #periodStartMs = Number.NEGATIVE_INFINITY;

  /** @param ports  `logger` must limit the rate of each message, for clients with many addresses. */
  constructor(ports: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  report(missing: Missing, { listener, host, needs }: RejectedClient): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#periodStartMs = nowMs;
      this.#logged.clear();
    }
    const key = `${missing} ${host} ${listener}`;
    if (this.#logged.has(key)) return;
    if (this.#logged.size < REMEMBERED_MAX) this.#logged.add(key);
    this.#logger.warn(MESSAGES[missing], { listener, host, needs });
  }
}

interface ListenerSecurity {
  readonly hasTls?: boolean;
  readonly mechanisms?: readonly SaslMechanism[];
  readonly certificates?: { readonly isRequired: boolean };
}

/** Everything that a Kafka listener requires, so that the client's owner has to correct its settings only once. */
export function clientSettingsFor({ hasTls = false, mechanisms = [], certificates }: ListenerSecurity): string {
  const hasSasl = mechanisms.length > 0;
  return [
    `security.protocol=${hasSasl ? "SASL_" : ""}${hasTls ? "SSL" : "PLAINTEXT"}`,
    ...(hasSasl ? [`sasl.mechanism=${mechanisms.join(" or ")}, with credentials`] : []),
    ...(certificates?.isRequired === true ? ["a client certificate (ssl.keystore.* or ssl.certificate.location)"] : []),
  ].join("; ");
}
