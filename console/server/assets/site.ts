import type { IncomingMessage, ServerResponse } from "node:http";
import { extname } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import Negotiator from "negotiator";
import { pathOf, type Routes, startingWith } from "#adapters/express-router.ts";
import { ProblemError } from "../../api/problem.ts";
import { HttpError } from "../http/problems.ts";
import { send } from "../http/responses.ts";
import type { ConsoleOptions } from "../options.ts";
import type { WebAssets } from "./web-assets.ts";

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
};

interface Content {
  readonly page: string;
  readonly files: ReadonlyMap<string, { readonly plain: Uint8Array; readonly gzipped: Uint8Array }>;
}

/** The base path has no character that HTML would interpret, and the page has nothing that needs a session. */
function pageOf({ script, style, icon }: WebAssets["entries"], basePath: string): string {
  const assets = `${basePath}assets/`;
  return [
    "<!doctype html>",
    '<html lang="en">',
    "<head>",
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    '<meta name="color-scheme" content="light dark">',
    `<meta name="base-path" content="${basePath}">`,
    "<title>Tidemark</title>",
    `<link rel="icon" type="image/svg+xml" href="${assets}${icon}">`,
    ...(style === null ? [] : [`<link rel="stylesheet" href="${assets}${style}">`]),
    `<script type="module" src="${assets}${script}"></script>`,
    "</head>",
    '<body><noscript>The Tidemark console requires JavaScript.</noscript><div id="app"></div></body>',
    "</html>",
    "",
  ].join("\n");
}

async function contentOf({ files, entries }: WebAssets, basePath: string): Promise<Content> {
  const compressed = [...files].map(
    async ([name, plain]) => [name, { plain, gzipped: await promisify(gzip)(plain, { level: 9 }) }] as const,
  );
  return { page: pageOf(entries, basePath), files: new Map(await Promise.all(compressed)) };
}

/** Serves the assets, and the same page for every other path under the base path: the browser does the routing. */
export class Site {
  readonly #basePath: string;
  /** Null if the assets could not be loaded. */
  readonly #content: Promise<Content | null>;

  /** Requests wait for `assets`, so that the console can listen before they are ready. */
  constructor({ basePath, logger }: ConsoleOptions, assets: Promise<WebAssets>) {
    this.#basePath = basePath;
    this.#content = assets
      .then((loaded) => contentOf(loaded, basePath))
      .catch((error: unknown) => {
        logger.error("loading the console's assets failed", { error: Error.isError(error) ? error.message : error });
        return null;
      });
  }

  async isAvailable(): Promise<boolean> {
    return (await this.#content) !== null;
  }

  addRoutes(router: Routes): void {
    const basePath = this.#basePath;
    const assets = `${basePath}assets/`;
    router.get(startingWith(assets), (request, response) =>
      this.#sendAsset(pathOf(request).slice(assets.length), request, response),
    );
    router.get(startingWith(basePath), async (_, response) => {
      send(response, 200, "text/html; charset=utf-8", (await this.#loaded()).page);
    });
    router.get(["/", basePath.slice(0, -1)], (_, response) => response.writeHead(302, { location: basePath }).end());
  }

  noRouteError({ method }: IncomingMessage): ProblemError {
    return method === "GET" || method === "HEAD"
      ? new ProblemError({ kind: "not-found", message: `not found; the console is at ${this.#basePath}` })
      : new HttpError(405, { kind: "invalid", message: "pages must be requested with GET" });
  }

  async #loaded(): Promise<Content> {
    const content = await this.#content;
    if (content !== null) return content;
    throw new ProblemError({ kind: "internal", message: "the console's assets could not be loaded; see its log" });
  }

  async #sendAsset(name: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const file = (await this.#loaded()).files.get(name);
    if (file === undefined) throw new ProblemError({ kind: "not-found", message: "no such asset; reload the page" });
    const isGzipped = new Negotiator(request).encoding(["gzip", "identity"]) === "gzip";
    response.setHeader("cache-control", "public, max-age=31536000, immutable").setHeader("vary", "accept-encoding");
    if (isGzipped) response.setHeader("content-encoding", "gzip");
    const type = CONTENT_TYPES[extname(name)] ?? "application/octet-stream";
    send(response, 200, type, isGzipped ? file.gzipped : file.plain);
  }
}
