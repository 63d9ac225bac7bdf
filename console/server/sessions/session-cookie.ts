import type { IncomingMessage, ServerResponse } from "node:http";
import { hostOf } from "../http/request-checks.ts";
import type { ConsoleOptions } from "../options.ts";

/** Cookies ignore ports. The name has the port that the browser uses, which may be a forwarded one. */
function cookieName(request: IncomingMessage): string {
  const port = hostOf(request)?.port ?? "";
  return port === "" ? "tidemark-session" : `tidemark-session-${port}`;
}

/** There are several if consoles share a host, under base paths that contain each other. */
export function sessionIdsIn(request: IncomingMessage): string[] {
  const prefix = `${cookieName(request)}=`;
  const cookies = (request.headers.cookie ?? "").split(";").map((cookie) => cookie.trim());
  return cookies.filter((cookie) => cookie.startsWith(prefix)).map((cookie) => cookie.slice(prefix.length));
}

/** @param id  Null deletes the cookie. */
export function setSessionCookie(
  id: string | null,
  { request, response, options }: { request: IncomingMessage; response: ServerResponse; options: ConsoleOptions },
): void {
  // The Origin shows the browser's scheme, also behind a proxy that terminates or adds TLS.
  const isSecure = request.headers.origin?.startsWith("https:") ?? options.tls !== null;
  const attributes = [`Path=${options.basePath}`, "HttpOnly", "SameSite=Strict"];
  if (isSecure) attributes.push("Secure");
  if (id === null) attributes.push("Max-Age=0");
  response.setHeader("set-cookie", [`${cookieName(request)}=${id ?? ""}`, ...attributes].join("; "));
}
