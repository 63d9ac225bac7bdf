import type { IncomingMessage, ServerResponse } from "node:http";
import { hostOf } from "../http/request-checks.ts";
import type { ConsoleOptions } from "../options.ts";

/** `session` has a session's id. `browser` shows that the browser has logged in before (login-limits.ts). */
type Cookie = "session" | "browser";

const BROWSER_COOKIE_SECONDS = 30 * 24 * 3600;
/** Each value costs a hash before the client is authenticated. */
const VALUES_MAX = 8;

/** Cookies ignore ports. The name has the port that the browser uses, which may be a forwarded one. */
function nameOf(cookie: Cookie, request: IncomingMessage): string {
  const port = hostOf(request)?.port ?? "";
  return port === "" ? `tidemark-${cookie}` : `tidemark-${cookie}-${port}`;
}

/** There are several values if consoles share a host, under base paths that contain each other. */
export function cookiesIn(request: IncomingMessage, cookie: Cookie): string[] {
  const prefix = `${nameOf(cookie, request)}=`;
  const pairs = (request.headers.cookie ?? "").split(";").map((pair) => pair.trim());
  const own = pairs.filter((pair) => pair.startsWith(prefix)).slice(0, VALUES_MAX);
  return own.map((pair) => pair.slice(prefix.length));
}

/** @param value  Null deletes the cookie. */
export function setCookie(
  cookie: Cookie,
  value: string | null,
  { request, response, options }: { request: IncomingMessage; response: ServerResponse; options: ConsoleOptions },
): void {
  // The Origin shows the browser's scheme, also behind a proxy that terminates or adds TLS.
  const isSecure = request.headers.origin?.startsWith("https:") ?? options.tls !== null;
  const attributes = [`Path=${options.basePath}`, "HttpOnly", "SameSite=Strict"];
  if (isSecure) attributes.push("Secure");
  if (value === null) attributes.push("Max-Age=0");
  else if (cookie === "browser") attributes.push(`Max-Age=${BROWSER_COOKIE_SECONDS}`);
  response.appendHeader("set-cookie", [`${nameOf(cookie, request)}=${value ?? ""}`, ...attributes].join("; "));
}
