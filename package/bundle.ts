import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { build, type BuildOptions, type Metafile, type OutputFile, type Plugin } from "esbuild";

/** Native add-ons: npm installs those of the user's platform. */
const ADD_ONS = ["@node-rs/crc32", "snappy", "lz4-napi", "fs-native-extensions"];
/** The oldest Node that the package supports: newer syntax is rewritten for it. */
const TARGET = "node26";

/** How our sources load a package at its first use, and not at the start. */
const lateRequire = /createRequire\(import\.meta\.url\)\((?="[^"]+"\))/g;

/** How our sources name a file beside them that is started, or read, when they run. */
const neighbour = /new URL\("(\.{1,2}\/[^"]+)", import\.meta\.url\)/g;

const typeImport = /^(?:import|export) type \{[^}]*\} from .*/gm;
const relativeImport = /(?:from |import\()"(\.[^"]+\.ts)"/g;

/** The build puts all modules into one folder: `broker/main.ts` becomes `broker-main.js`. */
const builtName = (source: string): string => source.replace(/\.ts$/, "").replaceAll("/", "-");

/**
 * Bundles the programs `sources`, and whatever program they start in turn, with all that they import; code that several
 * of them need is there once. Nothing is written.
 * @param sources  Paths below `root`.
 * @returns the modules, and what of which file is in them.
 */
export async function bundle(
  root: string,
  sources: readonly string[],
): Promise<{ modules: readonly OutputFile[]; inputs: Metafile }> {
  const programs = programsStartedBy(root, sources);
  for (;;) {
    const known = programs.size;
    const { metafile, outputFiles } = await build(settings(root, programs));
    // The build adds any program that the search missed, and must then be repeated.
    if (programs.size === known) return { modules: outputFiles, inputs: metafile };
  }
}

/** `sources` and the programs that they start. A text search along relative imports is much cheaper than a build. */
function programsStartedBy(root: string, sources: readonly string[]): Set<string> {
  const programs = new Set(sources);
  const files = new Set(sources);
  for (const file of files) {
    if (!existsSync(path.join(root, file))) continue;
    const text = readFileSync(path.join(root, file), "utf8").replaceAll(typeImport, "");
    const named = (pattern: RegExp): string[] =>
      [...text.matchAll(pattern)].map(([, target = ""]) => path.posix.join(file, "..", target));
    const started = named(neighbour).filter((source) => source.endsWith(".ts"));
    for (const source of started) programs.add(source);
    for (const source of [...started, ...named(relativeImport)]) files.add(source);
  }
  return programs;
}

/** A library of ours as one CommonJS module, which every test runner loads. Programs that it starts are not built. */
export async function libraryModule(root: string, source: string): Promise<Uint8Array> {
  const { outputFiles } = await build({
    ...settings(root, new Set([source])),
    splitting: false,
    format: "cjs",
    define: { "import.meta.url": "moduleUrl" },
    banner: { js: 'const moduleUrl=require("node:url").pathToFileURL(__filename).href;' },
  });
  const [module] = outputFiles;
  if (module === undefined) throw new Error(`${source} produced no module`);
  return module.contents;
}

const settings = (root: string, programs: Set<string>) =>
  ({
    absWorkingDir: root,
    // The build finds programs in the order in which it reads files, and the names of chunks follow this order.
    entryPoints: Object.fromEntries([...programs].sort().map((source) => [builtName(source), source])),
    outdir: "dist",
    write: false,
    metafile: true,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: TARGET,
    // `debug` uses supports-color if it is installed. Only the test tools install it, and they must not affect a build.
    external: [...ADD_ONS, "supports-color"],
    chunkNames: "part-[hash]",
    legalComments: "none",
    // V8 keeps every module's source in memory, at two bytes per character if one comment has a character beyond
    // Latin-1. Names stay for stack traces, and lines stay short because Node prints the line of an uncaught error.
    minifyWhitespace: true,
    lineLimit: 500,
    // Packages in CommonJS ask for Node's own modules by `require`, which an ES module has to make for itself.
    banner: { js: 'import{createRequire as requireOf}from"node:module";const require=requireOf(import.meta.url);' },
    plugins: [prebuiltAssets, neighbours(root, programs), partsOnly, lazyHttpExports],
    logLevel: "warning",
  }) satisfies BuildOptions;

/**
 * Rewrites `new URL("…", import.meta.url)` to the place of that file in the package. A TypeScript file so named is a
 * program that another one starts: it is built too. A package that is loaded late becomes part of the bundle, and still
 * runs at its first use.
 */
function neighbours(root: string, programs: Set<string>): Plugin {
  return {
    name: "neighbours",
    setup(build) {
      build.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
        if (path.relative(root, file).includes("node_modules")) return null;
        const text = readFileSync(file, "utf8").replaceAll(lateRequire, "require(");
        const contents = text.replaceAll(neighbour, (_, target: string) => {
          const source = path
            .relative(root, path.resolve(path.dirname(file), target))
            .split(path.sep)
            .join("/");
          if (source.endsWith(".ts")) programs.add(source);
          const built = source.endsWith(".ts") ? `./${builtName(source)}.js` : `../${source}`;
          return `new URL(${JSON.stringify(built)}, import.meta.url)`;
        });
        return { contents, loader: "ts" };
      });
    },
  };
}

/** In a checkout the console compiles its assets with esbuild. The package has them as files, and has no esbuild. */
const prebuiltAssets: Plugin = {
  name: "prebuilt-assets",
  setup(build) {
    build.onResolve({ filter: /\/load-assets\.ts$/ }, ({ resolveDir, path: file }) => ({
      path: path.resolve(resolveDir, path.dirname(file), "packaged-assets.ts"),
    }));
  },
};

/** Module of a package that passes on all of it, and its replacement with the parts that we need. */
const indexes: readonly { readonly filter: RegExp; readonly contents: string }[] = [
  {
    // Classes for a thousand resources, of which we use only the types.
    filter: /client-node[/\\]dist[/\\]gen[/\\]index\.js$/,
    contents: ["configuration", "servers"].map((part) => `export * from ${JSON.stringify(`./${part}.js`)};`).join(""),
  },
  {
    // The Kubernetes client's HTTP library, without its mocks, caches and WebSocket.
    filter: /node_modules[/\\]undici[/\\]index\.js$/,
    contents: `Object.assign(require("./lib/dispatcher/dispatcher").prototype, require("./lib/api"));
      export const Agent = require("./lib/dispatcher/agent");
      export const ProxyAgent = require("./lib/dispatcher/proxy-agent");
      export const { fetch } = require("./lib/web/fetch");`,
  },
  {
    // Express without its application, body parsers and file server (ADR 68).
    filter: /node_modules[/\\]express[/\\]index\.js$/,
    contents: 'export const Router = require("router");',
  },
  {
    // The default transport of Google's library. The adapter passes its own (ADR 80).
    filter: /node_modules[/\\]node-fetch[/\\]src[/\\]index\.js$/,
    contents: "export default globalThis.fetch;",
  },
];

/** Leaves out what only an index leads to. The build fails by name if a program needs a part that is not listed. */
const partsOnly: Plugin = {
  name: "parts-only",
  setup(build) {
    for (const { filter, contents } of indexes) build.onLoad({ filter }, () => ({ contents }));
  },
};

/** Spares the Kubernetes client the cost of importing node:http, as common/adapters/node-http.ts does for our code. */
const lazyHttpExports: Plugin = {
  name: "lazy-http-exports",
  setup(build) {
    build.onResolve({ filter: /^node:http$/ }, ({ importer }) =>
      importer.includes("client-node") ? { path: "http", namespace: "lazy" } : null,
    );
    build.onLoad({ filter: /^http$/, namespace: "lazy" }, () => ({
      contents: 'module.exports = require("node:http");',
    }));
  },
};
