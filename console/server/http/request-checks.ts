import type { IncomingMessage } from "node:http";
import { isLoopback } from "#base/address-text.ts";
import { ProblemError } from "../../api/problem.ts";
import type { ConsoleOptions } from "../options.ts";
import { HttpError } from "./problems.ts";

/** The Host header: the name in lower case and without brackets, and the port or "". Null if it is malformed. */
export function hostOf({ headers }: IncomingMessage): { name: string; port: string } | null {
  const [, ipv6, name = ipv6, port = ""] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i.exec(headers.host ?? "") ?? [];
  return name === undefined ? null : { name: name.toLowerCase(), port };
}

/** Defeats DNS rebinding: another site's name can resolve to this server, but browsers still send that name. */
export function foreignHostError(request: IncomingMessage, { hosts, authentication }: ConsoleOptions): Error | null {
  const name = hostOf(request)?.name ?? "";
  if (isLoopback(name) || (name !== "" && hosts.some((host) => host.toLowerCase() === name))) return null;
  const isPublished = authentication.kind === "address" && authentication.isPublished === true;
  const localRemedy = `use 127.0.0.1 or localhost${isPublished ? ", or set --console-url" : ""}`;
  const remedy = authentication.kind === "address" ? localRemedy : "add it to spec.console.hosts";
  const message =
    name === "" ? "the Host header is not valid" : `the console does not accept the host ${name}; ${remedy}`;
  return new ProblemError({ kind: "denied", message });
}

/** The scheme may differ from this server's, because a proxy may terminate TLS. */
function isOwnOrigin({ headers: { origin, host } }: IncomingMessage): boolean {
  return ["http", "https"].some((scheme) => URL.parse(`${scheme}://${host}`)?.origin === origin);
}

/**
 * Rejects an API request that a page of another origin has sent. Browsers send Origin with every POST, so a request
 * without it comes from another program, which cannot use a browser's cookie.
 */
export function rejectForeignRequest(request: IncomingMessage): void {
  const { origin, "sec-fetch-site": site = "same-origin", "content-type": type = "" } = request.headers;
  if (request.method !== "POST") throw new HttpError(405, { kind: "invalid", message: "API requests must use POST" });
  if ((origin !== undefined && !isOwnOrigin(request)) || site !== "same-origin") {
    const message = "the request's Origin does not match its Host; a proxy must forward the Host header unchanged";
    throw new ProblemError({ kind: "denied", message });
  }
  if (!/^application\/json\s*(?:;|$)/i.test(type)) {
    throw new HttpError(415, { kind: "invalid", message: "the request's Content-Type must be application/json" });
  }
}
