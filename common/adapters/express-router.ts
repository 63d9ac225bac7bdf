import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { type Request, type Response, Router } from "express";

/** Without an Express application, requests and responses are Node's own, and lack methods such as `json` (ADR 68). */
export type Handler = (
  request: IncomingMessage & { readonly params: Readonly<Record<string, string>> },
  response: ServerResponse,
  next: (error?: unknown) => void,
) => unknown;

/** The part of Express' router that adds routes. `get` matches HEAD too. */
export type Routes = Record<"all" | "get" | "post", (path: string | RegExp | string[], handler: Handler) => void> & {
  use(handler: Handler): void;
};

interface Routing {
  readonly addRoutes: (router: Routes) => void;
  /** Responds if no route does. `error` is a handler's, or a URIError for a malformed path parameter. */
  readonly fallback: (request: IncomingMessage, response: ServerResponse, error?: unknown) => void;
  /** Express' default: ignore case, a trailing slash, a fragment, and the scheme and host of an absolute URL. */
  readonly isLenient?: boolean;
}

export function routedListener({ addRoutes, fallback, isLenient = false }: Routing): RequestListener {
  const router = Router({ caseSensitive: !isLenient, strict: !isLenient });
  addRoutes(router as unknown as Routes);
  // Without a last handler, Express would respond to OPTIONS itself.
  router.use((request, response) => fallback(request, response));
  return (request, response) => {
    if (!isLenient) {
      if (request.url?.startsWith("/") !== true) return fallback(request, response);
      // Express would drop the rest of the URL and turn backslashes into slashes, unlike a proxy that filters paths.
      request.url = request.url.replaceAll("#", "%23");
    }
    router(request as Request, response as Response, (error?: unknown) => fallback(request, response, error));
  };
}

/** The URL without its query, not decoded. */
export const pathOf = ({ url = "" }: IncomingMessage): string => url.split("?", 1)[0]!;

/** Matches every path that starts with `prefix`. Unlike a wildcard parameter, it decodes nothing, so it cannot fail. */
export const startingWith = (prefix: string): RegExp => new RegExp(`^${prefix.replace(/\W/g, "\\$&")}`);
