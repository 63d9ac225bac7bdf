/*
 * Runs one test file with jest-circus. Jest's sandbox loads, compiles and optimises every module again for each file,
 * so most unit tests run without it, and share the modules of their worker process (docs/adr/0003).
 */
import { readFileSync } from "node:fs";
import { createRequire, flushCompileCache, registerHooks } from "node:module";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { cpuTimeMs } from "./cpu-time.ts";
import { setGlobals } from "./globals.ts";
import { isIntegrationTest } from "./integration.ts";

/** The arguments of Jest's `testRunner`, as far as they are used here. */
type RunArguments = [
  globalConfig: { readonly collectCoverage: boolean; readonly watch: boolean; readonly watchAll: boolean },
  config: { readonly rootDir: string; readonly injectGlobals: boolean },
  environment: { readonly global: { readonly console: Console }; readonly moduleMocker?: object },
  runtime: object,
  testPath: string,
  sendMessageToJest: unknown,
];

const require = createRequire(import.meta.url);
const runCircus: (...args: RunArguments) => Promise<object> = require("jest-circus/runner").default;

/** Outside a sandbox, `jest` has only the functions for mocks and spies. */
const SANDBOX_FUNCTION = /\bjest\s*\.(?!fn|spyOn|replaceProperty|restoreAllMocks)\w+\(/;
const SANDBOX_COMMENT = /^\/\/ @sandbox\b/m;
const GLOBALS_URL = new URL("./globals.ts", import.meta.url).href;
const CIRCUS_SYMBOLS = new Set<string | undefined>(["JEST_STATE_SYMBOL", "EVENT_HANDLERS"]);

/** jest-circus expects to be loaded once for each test file, and keeps its state in the global object. */
function reloadCircus(file: string): unknown {
  for (const symbol of Object.getOwnPropertySymbols(globalThis)) {
    if (CIRCUS_SYMBOLS.has(symbol.description)) Reflect.deleteProperty(globalThis, symbol);
  }
  delete require.cache[file];
  // A `require` function retains the modules that it has loaded.
  return createRequire(import.meta.url)(file);
}

/** The part of Jest's module loader that jest-circus calls, implemented with Node's module loader. */
const nodeRuntime = (moduleMocker: object): object => ({
  requireInternalModule: reloadCircus,
  requireModule: require,
  unstable_shouldLoadAsEsm: (): boolean => true,
  unstable_importModule: (file: string): Promise<unknown> => import(pathToFileURL(file).href),
  // Jest restores the spies of this mocker after the test file.
  setGlobalsForRuntime: (globals: object): void => setGlobals({ ...globals, jest: moduleMocker }),
  enterTestCode: (): void => undefined,
  leaveTestCode: (): void => undefined,
});

function needsSandbox(...[globalConfig, config, , , testPath]: RunArguments): boolean {
  // Node's module loader neither instruments modules nor reloads them after a change.
  if (globalConfig.collectCoverage || globalConfig.watch || globalConfig.watchAll) return true;
  if (process.env["SANDBOX"] === "1" || isIntegrationTest(path.relative(config.rootDir, testPath))) return true;
  const source = readFileSync(testPath, "utf8");
  return SANDBOX_FUNCTION.test(source) || SANDBOX_COMMENT.test(source);
}

/** @throws Error if a variable differs from `before`, after it has restored them all for the next test file. */
function checkVariables(before: NodeJS.ProcessEnv): void {
  const changed = Object.keys({ ...before, ...process.env }).filter((name) => process.env[name] !== before[name]);
  if (changed.length === 0) return;
  for (const name of changed) delete process.env[name];
  Object.assign(process.env, before);
  throw new Error(`this file changes process.env (${changed.join(", ")}): start it with "// @sandbox: REASON"`);
}

async function runShared(...[globalConfig, config, sandbox, , testPath, sendMessage]: RunArguments): Promise<object> {
  const before = { console, exitCode: process.exitCode, env: { ...process.env } };
  const hooks = registerHooks({
    resolve: (specifier, context, next) => next(specifier === "@jest/globals" ? GLOBALS_URL : specifier, context),
  });
  globalThis.console = sandbox.global.console;
  try {
    const runtime = nodeRuntime(sandbox.moduleMocker!);
    const sharedConfig = { ...config, injectGlobals: false };
    return await runCircus(globalConfig, sharedConfig, { global: globalThis }, runtime, testPath, sendMessage);
  } finally {
    hooks.deregister();
    globalThis.console = before.console;
    process.exitCode = before.exitCode;
    checkVariables(before.env);
  }
}

/** Adds `cpuMs` to Jest's result, for the reporter. */
export default async function runTestFile(...args: RunArguments): Promise<object> {
  const startMs = cpuTimeMs();
  const run = needsSandbox(...args) ? runCircus : runShared;
  const result = await run(...args);
  // Other processes then need not strip and compile the same modules.
  flushCompileCache();
  return { ...result, cpuMs: cpuTimeMs() - startMs };
}
