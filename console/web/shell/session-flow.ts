/* Login, logout and the end of a session. */
import { batch, signal } from "@preact/signals";
import type { Problem } from "../../api/problem.ts";
import type { Credentials, LoginMethod } from "../../api/session.ts";
import { navigate } from "../lib/location.ts";
import { paths } from "../lib/paths.ts";
import { call, problemOf, SECRET_KEY, sessionProblem } from "../lib/server.ts";
import { session } from "../lib/session.ts";
import { keyOf, store } from "../lib/storage.ts";
import { takeIssuerResponse } from "./oidc-redirect.ts";

/** Null until the server has responded. */
export const loginMethod = signal<LoginMethod | null>(null);
/** Why there is no session. */
export const loginProblem = signal<Problem | null>(null);

const TOUCH_INTERVAL_MS = 15_000;

export async function logIn(credentials: Credentials): Promise<void> {
  const response = await call("session.login", credentials);
  store(SECRET_KEY, response.secret);
  batch(() => {
    loginProblem.value = null;
    session.value = response.session;
  });
}

/** Uses `credentials`, or else the session that the browser has, or anonymous access. */
export async function resumeSession(credentials: Credentials | null = null): Promise<void> {
  try {
    // The credentials are used even beside a session, so that a printed address does not stay valid.
    const [found, rejection] = await Promise.all([
      call("session.describe", {}),
      credentials === null ? null : logIn(credentials).then(() => null, problemOf),
    ]);
    const hasSession = (session.value ?? found.session) !== null;
    if (!hasSession && found.login.kind === "anonymous") await logIn({ kind: "anonymous" });
    batch(() => {
      session.value ??= found.session;
      loginMethod.value = found.login;
      if (rejection !== null && !hasSession) loginProblem.value = rejection;
    });
  } catch (error) {
    loginProblem.value = problemOf(error);
  }
}

function forgetSession(problem: Problem | null): void {
  batch(() => {
    session.value = null;
    loginProblem.value = problem;
  });
}

/** The address may hold a topic name or a search text, which the next user must not see. */
function leaveSession(problem: Problem | null): void {
  batch(() => {
    forgetSession(problem);
    navigate(paths.overview, { replaces: true });
  });
}

export async function logOut(): Promise<void> {
  const problem = await call("session.logout", {}).then(() => null, problemOf);
  // Without its secret the session is unusable, even if the server did not get the request.
  store(SECRET_KEY, null);
  leaveSession(problem);
}

/** Removes the token from the address, so that it is in no history entry or copied link. */
function takeToken(): Credentials | null {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token === null) return null;
  navigate(location.pathname + location.search, { replaces: true });
  return { kind: "address", token };
}

/** A refreshed token may have other groups. */
async function refreshGroups(): Promise<void> {
  const { session: latest } = await call("session.describe", {});
  const shown = session.peek();
  if (latest === null || shown?.principal !== latest.principal) return;
  if (JSON.stringify(latest.groups) !== JSON.stringify(shown.groups)) session.value = latest;
}

function reportActivity(): void {
  let reportedAtMs = Date.now();
  const touch = (): void => {
    if (session.peek() === null || Date.now() - reportedAtMs < TOUCH_INTERVAL_MS) return;
    reportedAtMs = Date.now();
    call("session.touch", {}).catch(() => {});
    const method = loginMethod.peek();
    if (method?.kind === "credentials" && method.oidcUrl !== undefined) refreshGroups().catch(() => {});
  };
  for (const type of ["pointerdown", "pointermove", "keydown", "wheel"])
    addEventListener(type, touch, { passive: true });
}

export function startSession(): void {
  void resumeSession(takeIssuerResponse() ?? takeToken());
  // A new address that is pasted into an open tab differs only in its fragment, and loads no page.
  addEventListener("hashchange", () => void resumeSession(takeToken()));
  // Another tab has logged in or out, perhaps as another user.
  addEventListener("storage", ({ key, newValue }) => {
    if (key !== keyOf(SECRET_KEY)) return;
    if (newValue === null) leaveSession(null);
    else forgetSession(null);
    void resumeSession();
  });
  sessionProblem.subscribe((problem) => {
    if (problem === null || session.peek() === null) return;
    forgetSession(problem);
    if (loginMethod.peek()?.kind === "anonymous") void resumeSession();
  });
  reportActivity();
}
