import { isOneOf } from "#adapters/token-match.ts";
import type { Clock, Timer } from "#base/clock.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import { AdminClient } from "../../../client/admin/admin-client.ts";
import { ProblemError } from "../../api/problem.ts";
import type { ConsoleScope, Viewer } from "../route.ts";
import { ClosableScope } from "../scope.ts";
import { ChangeLog } from "./change-log.ts";
import type { Identity, Renewal } from "./identity.ts";
import { digestOf, newSecret } from "./secrets.ts";

const SESSIONS_MAX = 1000;
/** With entered credentials, so that one user cannot use up the sessions of the others. */
const SESSIONS_PER_USER_MAX = 32;
const REQUESTS_MAX = { call: 64, stream: 16 };

class SharedViewer extends ClosableScope implements Viewer {
  readonly console: ConsoleScope;
  readonly principal: string;
  readonly groups: Identity["groups"];
  readonly access: BrokerAccess;
  readonly admin: AdminClient;
  sessions = 0;

  constructor(scope: ConsoleScope, { principal, groups, security }: Identity) {
    super(scope.options.logger);
    const { brokers, name, dial } = scope.options.access;
    this.console = scope;
    this.principal = principal;
    this.groups = groups;
    this.access = { brokers, name, dial, security, close() {} };
    this.admin = new AdminClient(this.access);
  }

  override close(): void {
    super.close();
    this.admin.close();
  }
}

interface SessionOptions {
  readonly viewer: Viewer;
  readonly clock: Clock;
  /** Null: the session never becomes idle. */
  readonly idleTimeoutMs: number | null;
  readonly expiresAtMs: number | null;
  readonly renewal: Renewal | undefined;
  readonly onEnd: (reason: string) => void;
}

/** The login of one browser. A request must have both `id`, in the cookie, and `secret`, in a header. */
export class Session {
  readonly id = newSecret();
  readonly secret = newSecret();
  readonly viewer: Viewer;
  readonly changes: ChangeLog;
  touchedAtMs = 0;
  readonly #options: SessionOptions;
  readonly #requests = { call: new Set<AbortController>(), stream: new Set<AbortController>() };
  #expiry: Timer | null = null;
  #idle: Timer | null = null;
  #hasEnded = false;

  constructor(options: SessionOptions) {
    const { expiresAtMs, renewal } = options;
    this.viewer = options.viewer;
    this.changes = new ChangeLog(options.clock);
    this.#options = options;
    if (expiresAtMs !== null) this.expireAt(expiresAtMs);
    this.touch();
    renewal?.start(this);
  }

  /** Replaces the expiry. It does not restart the idle timeout. */
  expireAt(expiresAtMs: number): void {
    const { clock, renewal } = this.#options;
    const reason =
      renewal === undefined
        ? "the token has expired; log in with a new token"
        : "the token has expired, and the issuer has not refreshed it; log in again";
    this.#expiry?.cancel();
    this.#expiry = clock.after(Math.max(0, expiresAtMs - clock.now()), () => this.end(reason));
  }

  /** Restarts the idle timeout. */
  touch(): void {
    const { clock, idleTimeoutMs } = this.#options;
    this.touchedAtMs = clock.monotonic();
    this.#idle?.cancel();
    if (idleTimeoutMs === null) return;
    this.#idle = clock.after(idleTimeoutMs, () =>
      this.end("the session has expired because it was idle; log in again"),
    );
  }

  /**
   * Counts a request until `release`. The session aborts the controller when it ends.
   * @throws ProblemError if the session has too many requests of this kind.
   */
  admit(kind: "call" | "stream"): { controller: AbortController; release: () => void } {
    const requests = this.#requests[kind];
    if (requests.size >= REQUESTS_MAX[kind]) {
      const what = kind === "call" ? "requests" : "searches and live views";
      const message = `the session has ${REQUESTS_MAX[kind]} ${what} in progress; close some tabs, then retry`;
      throw new ProblemError({ kind: "limit", message });
    }
    const controller = new AbortController();
    requests.add(controller);
    return { controller, release: () => void requests.delete(controller) };
  }

  /** @param reason  The message for requests in progress. */
  end(reason: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#idle?.cancel();
    this.#expiry?.cancel();
    this.#options.renewal?.stop();
    this.changes.close();
    const error = new ProblemError({ kind: "no-session", message: reason });
    for (const controller of [...this.#requests.call, ...this.#requests.stream]) controller.abort(error);
    this.#options.onEnd(reason);
  }
}

/** The sessions of one console, and the viewers that they share. */
export class Sessions {
  readonly #scope: ConsoleScope;
  readonly #clock: Clock;
  readonly #sessions = new Map<string, Session>();
  readonly #viewers = new Map<string, SharedViewer>();
  #isClosed = false;

  constructor(scope: ConsoleScope, clock: Clock) {
    this.#scope = scope;
    this.#clock = clock;
  }

  /** @throws ProblemError if the console has too many sessions. */
  open(identity: Identity): Session {
    const { authentication, idleTimeoutMs, logger } = this.#scope.options;
    if (this.#isClosed) throw new ProblemError({ kind: "unavailable", message: "the console is stopping" });
    this.#makeRoom(identity.principal, authentication.kind === "credentials" ? SESSIONS_PER_USER_MAX : SESSIONS_MAX);
    const viewer = this.#viewers.get(identity.key) ?? new SharedViewer(this.#scope, identity);
    this.#viewers.set(identity.key, viewer);
    viewer.sessions++;
    const session: Session = new Session({
      viewer,
      clock: this.#clock,
      idleTimeoutMs: authentication.kind === "address" ? null : idleTimeoutMs,
      expiresAtMs: identity.expiresAtMs,
      renewal: identity.renewal,
      onEnd: (reason) => {
        logger.info("session ended", { principal: viewer.principal, reason });
        this.#sessions.delete(digestOf(session.id));
        if (--viewer.sessions > 0) return;
        this.#viewers.delete(identity.key);
        viewer.close();
      },
    });
    this.#sessions.set(digestOf(session.id), session);
    return session;
  }

  #makeRoom(principal: string, sessionsMax: number): void {
    const own = [...this.#sessions.values()].filter(({ viewer }) => viewer.principal === principal);
    if (own.length >= sessionsMax) {
      const longestIdle = own.reduce((a, b) => (b.touchedAtMs < a.touchedAtMs ? b : a));
      longestIdle.end("a newer session of the same user has replaced this one; log in again");
    }
    if (this.#sessions.size < SESSIONS_MAX) return;
    throw new ProblemError({ kind: "limit", message: `the console has ${SESSIONS_MAX} sessions; retry later` });
  }

  find(ids: readonly string[], secret: string): Session | null {
    const sessions = ids.map((id) => this.#sessions.get(digestOf(id)));
    return sessions.find((session) => session !== undefined && isOneOf(secret, [session.secret])) ?? null;
  }

  endAllOf(viewer: Viewer, reason: string): void {
    for (const session of this.#sessions.values()) if (session.viewer === viewer) session.end(reason);
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#sessions.values()) session.end("the console has stopped");
  }
}
