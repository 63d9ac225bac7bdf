import type { Logger } from "../base/logging.ts";
import { INCARNATION_PATH } from "../contract/internal-routes.ts";
import type { Tokens } from "../ports/tokens.ts";

export interface GuardedRequest {
  readonly method: string;
  readonly path: string;
  /** The Authorization header, unparsed. */
  readonly authorization: string | undefined;
  readonly remote: string;
  /** Host name of the cluster whose certificate the client showed; null without one. */
  readonly clusterHost: string | null;
}

/** Returns null to let the request pass, else the reason as one line for the 401. */
export type RequestGuard = (request: GuardedRequest) => string | null;

/** Monitoring reads these paths without a token. They show no records and no configuration. */
const OPEN_PATHS: ReadonlySet<string> = new Set([INCARNATION_PATH, "/healthz", "/readyz", "/metrics"]);
const LOG_MS = 10_000;

const REFUSAL = "the cluster's internal token is required: Authorization: Bearer …";
const CERTIFICATE_REFUSAL = "TLS with the cluster's internal certificate is required; plaintext is rejected";

const tokenIn = (authorization: string | undefined): string | null =>
  /^Bearer +(\S+)$/i.exec(authorization ?? "")?.[1] ?? null;

/**
 * Requires the token for all paths but the open ones.
 * @param tokensOf  the tokens that a path accepts; null: it accepts none.
 * @param mayPass  false for a request that needs TLS with a certificate of the cluster, and does not have it.
 */
export function tokenGuard(
  ports: { logger: Logger; nowMs: () => number },
  tokensOf: (path: string) => Tokens | null,
  mayPass: (request: GuardedRequest) => boolean = () => true,
): RequestGuard {
  let saidMs = Number.NEGATIVE_INFINITY;
  let refused = 0;
  return (request) => {
    const { method, path, authorization, remote } = request;
    if (method === "GET" && OPEN_PATHS.has(path.split("?", 1)[0] ?? "")) return null;
    const token = tokenIn(authorization);
    const isKnown = token !== null && tokensOf(path)?.accepts(token) === true;
    const isAllowed = mayPass(request);
    if (isKnown && isAllowed) return null;
    refused++;
    if (ports.nowMs() - saidMs >= LOG_MS) {
      saidMs = ports.nowMs();
      const why = isAllowed ? (token === null ? "no token" : "wrong token") : "no cluster certificate";
      ports.logger.warn("rejected a request without a valid cluster token", { why, method, path, remote, refused });
      refused = 0;
    }
    return isAllowed ? REFUSAL : CERTIFICATE_REFUSAL;
  };
}
