/*
 * Installs the package as users do, from what `npm pack` writes and from a git URL of this checkout, each into an empty
 * folder elsewhere; starts a cluster there, sends a record through it, and ends npx, which must leave nothing running.
 * The git URL is installed and run with the oldest supported Node. An older one must be rejected in one line.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { pageSnippets } from "./snippets.ts";

const root = path.resolve(import.meta.dirname, "..");
const WAIT_MS_MAX = 60_000;

const OLDEST_NODE = "26.0.0";
const UNSUPPORTED_NODE = "20.20.2";

const pathWith = (node: string): string => `${path.dirname(node)}${path.delimiter}${process.env["PATH"] ?? ""}`;

/** npm under the checkout's Node, whichever the system has, without what an npm around this program has told it. */
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_|^INIT_CWD$/i.test(name))),
  PATH: pathWith(process.execPath),
};

const seconds = (sinceMs: number): string => `${((performance.now() - sinceMs) / 1000).toFixed(1)} s`;

function run(command: string, args: readonly string[], options: { cwd: string; input?: string }): string {
  return execFileSync(command, args, { ...options, env, encoding: "utf8", stdio: ["pipe", "pipe", "inherit"] });
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** Installs `source` and has a record go through a cluster of it. */
async function check(name: string, { source, folder }: { source: string; folder: string }): Promise<void> {
  mkdirSync(folder);
  writeFileSync(path.join(folder, "package.json"), "{}");
  const installMs = performance.now();
  run("npm", ["install", "--no-audit", "--no-fund", "--loglevel=error", source], { cwd: folder });
  const installed = seconds(installMs);
  const { packages } = JSON.parse(readFileSync(path.join(folder, "node_modules/.package-lock.json"), "utf8"));
  const upMs = performance.now();
  const command = { file: "npx", args: ["tidemark"] };
  const up = new Run(["up", "--port", "0", "--brokers", "1"], { command, cwd: folder, baseEnv: env });
  up.process.stderr?.pipe(process.stderr);
  try {
    await up.ready(WAIT_MS_MAX);
    const ready = seconds(upMs);
    run("npx", ["tidemark", "produce", "greetings"], { cwd: folder, input: "hello\n" });
    const got = run("npx", ["tidemark", "consume", "greetings"], { cwd: folder });
    if (got !== "hello\n") throw new Error(`"hello" was written, and ${JSON.stringify(got)} was read`);
    const { supervisor, controller, brokers } = JSON.parse(
      readFileSync(path.join(folder, "tidemark-data/cluster.json"), "utf8"),
    );
    up.process.kill("SIGTERM");
    const processes = [supervisor, controller, ...brokers].map(({ pid }: { pid: number }) => pid);
    await until("all cluster processes exit after npx is terminated", () => !processes.some(isAlive), {
      limitMs: WAIT_MS_MAX,
    });
    const count = Object.keys(packages).length;
    process.stdout.write(
      `${name}: ${count} packages in ${installed}, npx to ready in ${ready}, a record went through\n`,
    );
  } finally {
    up.process.kill("SIGTERM");
  }
}

function installKafkaJs(folder: string): void {
  const kafkajs = JSON.parse(readFileSync(path.join(root, "node_modules/kafkajs/package.json"), "utf8")).version;
  run("npm", ["install", "--no-audit", "--no-fund", "--loglevel=error", `kafkajs@${kafkajs}`], { cwd: folder });
}

/** Runs the examples that start a cluster from a test, as they are: Node's own runner, then Jest. */
function checkExamples(folder: string): void {
  const examples = path.join(root, "examples", "testing");
  installKafkaJs(folder);
  cpSync(path.join(examples, "node-test"), path.join(folder, "node-test"), { recursive: true });
  cpSync(path.join(examples, "jest"), path.join(folder, "jest"), { recursive: true });
  run("node", ["--test", "--test-reporter=dot", "node-test/greetings.test.ts"], { cwd: folder });
  const jest = path.join(root, "node_modules/jest/bin/jest.js");
  run("node", [jest, "--rootDir", path.join(folder, "jest"), "--config", "{}", "--silent"], { cwd: folder });
  process.stdout.write("examples: a cluster started from node:test and from Jest\n");
}

/** The path of that version's executable. */
function downloadNode(version: string, cwd: string): string {
  const node = `--package=node-${process.platform}-${process.arch}@${version}`;
  return run("npm", ["exec", "--yes", node, "--", "node", "-p", "process.execPath"], { cwd }).trim();
}

function checkUnsupportedNode(folder: string): void {
  const node = downloadNode(UNSUPPORTED_NODE, folder);
  const expected = `tidemark: Node ${UNSUPPORTED_NODE} is not supported; install Node 26 or later, then retry\n`;
  const library = 'require("tidemark").startCluster().catch(({ message }) => console.error(message))';
  for (const args of [
    ["node_modules/.bin/tidemark", "up"],
    ["-e", library],
  ]) {
    const { stderr } = spawnSync(node, args, { cwd: folder, encoding: "utf8", timeout: WAIT_MS_MAX });
    if (stderr !== expected) throw new Error(`Node ${UNSUPPORTED_NODE} printed ${JSON.stringify(stderr)}`);
  }
  process.stdout.write(`Node ${UNSUPPORTED_NODE}: the command and startCluster say which Node to install\n`);
}

/** The installed package has no esbuild, so the console must serve the assets that were built. */
const CONSOLE_CHECK = `
  const cluster = await (await import("tidemark")).default.startCluster({ console: true });
  const [, script] = /src="(.+?)"/.exec(await (await fetch(cluster.console)).text());
  if (!(await fetch(new URL(script, cluster.console))).ok) throw new Error("the console does not serve its script");
  await cluster.stop();
`;

const place = mkdtempSync(path.join(tmpdir(), "tidemark-package-"));
try {
  const packMs = performance.now();
  run("npm", ["pack", "--loglevel=error", "--pack-destination", place], { cwd: root });
  const file = readdirSync(place)[0] ?? "nothing";
  const sizeMb = (readFileSync(path.join(place, file)).length / 1e6).toFixed(1);
  process.stdout.write(`packed: ${file}, ${sizeMb} MB, in ${seconds(packMs)}\n`);
  await check("tarball", { source: path.join(place, file), folder: path.join(place, "from-tarball") });
  checkExamples(path.join(place, "from-tarball"));
  checkUnsupportedNode(path.join(place, "from-tarball"));
  const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" }).trim();
  const url = `git+${pathToFileURL(root).href}#${commit}`;
  env.PATH = pathWith(downloadNode(OLDEST_NODE, place));
  const folder = path.join(place, "from-git");
  await check(`git URL, Node ${run("node", ["--version"], { cwd: place }).trim()}`, { source: url, folder });
  installKafkaJs(folder);
  for (const program of [CONSOLE_CHECK, ...pageSnippets(root)]) {
    run("node", ["--input-type=module", "-e", program], { cwd: folder });
  }
} catch (error) {
  process.stdout.write(`package-check: FAILED: ${Error.isError(error) ? error.message : String(error)}\n`);
  process.exitCode = 1;
} finally {
  rmSync(place, { recursive: true, force: true });
}
