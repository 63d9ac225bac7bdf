// Makes the checkout ready: dependencies as package-lock.json says (a pinned Node is one of them) and the `tidemark`
// command in node_modules/.bin. Does nothing, fast, when all is in place.
import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { withLock } from "./setup-lock.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
/** `./tidemark` runs this program unless the stamp exists and package-lock.json is not newer. */
const stamp = path.join(root, "node_modules", ".tidemark-setup");
/** Where npx looks for the command: among what is installed, and where package.json says that the package has it. */
const commands = [path.join(root, "node_modules", ".bin", "tidemark"), path.join(root, "dist", "tidemark.cjs")];

function stop(message) {
  process.stderr.write(`setup: ${message}\n`);
  process.exit(1);
}

/** What differs between the lock file and what is installed, in a few words; "" when nothing does. */
function difference() {
  const installedFile = path.join(root, "node_modules", ".package-lock.json");
  if (!existsSync(installedFile)) return "nothing is installed yet";
  const wanted = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8")).packages;
  const installed = JSON.parse(readFileSync(installedFile, "utf8")).packages;
  for (const [name, entry] of Object.entries(installed)) {
    if (entry.link || !name.startsWith("node_modules/")) continue;
    if (wanted[name]?.version !== entry.version) return `${name} ${entry.version} is not what package-lock.json says`;
  }
  for (const [name, entry] of Object.entries(wanted)) {
    if (entry.link || !name.startsWith("node_modules/")) continue;
    if (!entry.optional && !installed[name]) return `${name} is missing`;
  }
  if (!existsSync(path.join(root, "node_modules", "node", "bin", "node"))) return "Node 26 is missing";
  return "";
}

function install() {
  const reason = difference();
  if (reason === "") return;
  process.stdout.write(`setup: installing Node 26 and the dependencies (npm ci, about half a minute): ${reason}\n`);
  const startMs = Date.now();
  rmSync(stamp, { force: true });
  const result = spawnSync("npm", ["ci", "--workspaces", "--include-workspace-root"], { cwd: root, encoding: "utf8" });
  if (result.error) stop(`npm cannot be run (${result.error.message}): install Node 26 or later with npm`);
  if (result.status !== 0) stop(`npm ci failed:\n${result.stdout}${result.stderr}`);
  const left = difference();
  if (left !== "") stop(`npm ci ended well, but ${left}; remove node_modules and try again`);
  compile();
  process.stdout.write(`setup: done in ${((Date.now() - startMs) / 1000).toFixed(0)} s\n`);
}

/** Fills the cache of compiled code, so that already the first start of a cluster is a fast one. */
function compile() {
  const node = path.join(root, "node_modules", "node", "bin", "node");
  const env = { ...process.env, NODE_COMPILE_CACHE: path.join(root, "node_modules", ".cache", "tidemark") };
  const local = JSON.stringify(path.join(root, "cli", "up", "local-cluster.ts"));
  // Each ends at once, for want of arguments, with everything compiled that it imports.
  const programs = [
    [path.join(root, "broker", "main.ts")],
    [path.join(root, "controller", "main.ts")],
    [path.join(root, "cli", "main.ts"), "--help"],
    ["--input-type=module", "-e", `await import(${local})`],
  ];
  // The cache is a convenience: without it everything works, a little later.
  for (const program of programs) spawnSync(node, program, { cwd: root, env, stdio: "ignore" });
}

const launcherFrom = (link) => path.relative(path.dirname(link), path.join(root, "cli", "tidemark"));

function isLinked(link) {
  try {
    return readlinkSync(link) === launcherFrom(link);
  } catch {
    return false;
  }
}

/** The command of a checkout runs its TypeScript; what `npm pack` has built in its place goes. */
function linkCommand(link) {
  if (isLinked(link)) return;
  const folder = path.dirname(link);
  rmSync(path.basename(folder) === "dist" ? folder : link, { force: true, recursive: true });
  mkdirSync(folder, { recursive: true });
  symlinkSync(launcherFrom(link), link);
}

function isReady() {
  const stampedMs = statSync(stamp, { throwIfNoEntry: false })?.mtimeMs ?? -1;
  const isStamped = stampedMs >= statSync(path.join(root, "package-lock.json")).mtimeMs;
  return isStamped && difference() === "" && commands.every(isLinked);
}

function setUp() {
  install();
  for (const link of commands) linkCommand(link);
  writeFileSync(stamp, "The setup is complete.\n");
}

if (Number.parseInt(process.versions.node, 10) < 26)
  stop(`Node ${process.versions.node} is too old: install Node 26 or later`);
if (!isReady()) {
  const lock = path.join(root, ".cache", "setup-lock");
  const onWait = () => process.stdout.write(`setup: waiting for another setup; if none is running, remove ${lock}\n`);
  await withLock(lock, { work: setUp, onWait }).catch((error) => stop(error.message));
}
