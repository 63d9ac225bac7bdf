import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import type { TestIssuer } from "./issuer.ts";

/** Logs in at the issuer as a browser would. Returns the address to which the issuer redirects at the end. */
export async function authorize(issuer: TestIssuer, { url, account }: { url: string; account: string }): Promise<URL> {
  const cookies: string[] = [];
  let next = new URL(url);
  while (next.origin === issuer.url) {
    if (next.pathname.startsWith("/interaction/")) next.searchParams.set("account", account);
    const request = get(next, { ca: issuer.ca, agent: false, headers: { cookie: cookies.join("; ") } });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const { location, "set-cookie": received = [] } = response.resume().headers;
    if (location === undefined) throw new Error(`${next.pathname} responded with HTTP ${response.statusCode}`);
    cookies.unshift(...received.map((cookie) => cookie.split(";")[0]!));
    next = new URL(location, next);
  }
  return next;
}
