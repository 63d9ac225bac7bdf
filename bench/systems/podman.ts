/*
 * Podman for tests. It runs in network, mount and PID namespaces of its own, with its own storage, so it changes
 * neither the machine's firewall nor its containers, and no process outlives the test.
 */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { until } from "#testing/until.ts";

const SANDBOX = "TIDEMARK_PODMAN_DIRECTORY";
const PACKAGES = "podman runc netavark aardvark-dns iptables iproute2";
/** Only a hang reaches this limit. */
const TIMEOUT_MS = 180_000;

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/** Runs a program until it exits, with any exit code. */
export async function outcomeOf(
  [program = "", ...args]: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> {
  const { input, cwd, env, timeoutMs: timeout = TIMEOUT_MS } = options;
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, timeout, killSignal: "SIGKILL" });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name].setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
    });
  }
  child.stdin.on("error", () => {}).end(input);
  await once(child, "close");
  return { code: child.exitCode, ...output };
}

/** Returns the trimmed standard output. @throws Error with all output, unless the program exits with 0. */
export async function outputOf(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await outcomeOf(command, options);
  if (code !== 0) throw new Error(`${command.join(" ")} exited with ${code}\n${stdout}${stderr}`);
  return stdout.trim();
}

export const podman = (...args: string[]): Promise<string> => outputOf(["podman", ...args]);

export async function logsOf(container: string): Promise<string> {
  const { stdout, stderr } = await outcomeOf(["podman", "logs", container]);
  return stdout + stderr;
}

/** Waits for a line of the container's output. @throws Error if the container exits without that line. */
export const logLine = (container: string, pattern: RegExp): Promise<RegExpExecArray> =>
  until(`${pattern} in the output of ${container}`, async () => {
    const isRunning = (await podman("inspect", "--format", "{{.State.Running}}", container)) === "true";
    const logs = await logsOf(container);
    const match = pattern.exec(logs);
    if (match === null && !isRunning) throw new Error(`${container} exited without ${pattern}\n${logs}`);
    return match;
  });

/** Configuration files, unlike flags, also apply when Compose starts Podman. */
function configure(directory: string): void {
  const files = {
    // crun rejects hybrid cgroups, and Podman's default limits can exceed the hard limits.
    CONTAINERS_CONF: `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
http_proxy = false
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
pull_policy = "never"
tmp_dir = "/run/libpod"
image_copy_tmp_dir = "${directory}"
[network]
network_backend = "netavark"
network_config_dir = "${directory}/networks"
`,
    CONTAINERS_STORAGE_CONF: `[storage]
driver = "overlay"
graphroot = "${directory}/storage"
runroot = "/run/containers/storage"
`,
  };
  for (const [variable, text] of Object.entries(files)) {
    const file = path.join(directory, variable.toLowerCase());
    writeFileSync(file, text);
    process.env[variable] = file;
  }
  // Podman and runc keep state in these directories, whatever their configuration says.
  for (const shared of ["/run", "/var/lib/containers"].filter((one) => existsSync(one))) {
    execFileSync("mount", ["-t", "tmpfs", "tmpfs", shared]);
  }
  execFileSync("ip", ["link", "set", "lo", "up"]);
}

interface Steps {
  /** Runs first, outside the namespaces and with the machine's network. */
  prepare?(directory: string): Promise<void>;
  /** Runs in a second process of the same program, inside the namespaces. */
  run(directory: string): Promise<void>;
}

async function enterSandbox(steps: Steps): Promise<void> {
  if (process.getuid?.() !== 0 || spawnSync("podman", ["--version"]).error !== undefined) {
    throw new Error(`this test needs Linux, root and Podman; on Debian: apt-get install ${PACKAGES}`);
  }
  const directory = mkdtempSync(path.join(tmpdir(), "podman-"));
  try {
    await steps.prepare?.(directory);
    const namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
    // As PID 1, the shell reaps the daemons that Podman starts.
    const init = ["sh", "-c", '"$@"; exit $?', "sh"];
    const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    const env = { ...process.env, [SANDBOX]: directory };
    const child = spawn("unshare", [...namespaces, ...init, ...self], { stdio: "inherit", env });
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill("SIGKILL"));
    await once(child, "exit");
    process.exitCode = child.exitCode ?? 1;
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function runInSandbox(steps: Steps, directory: string): Promise<void> {
  configure(directory);
  try {
    await steps.run(directory);
  } catch (error) {
    for (const name of (await podman("ps", "--all", "--format", "{{.Names}}")).split("\n").filter(Boolean)) {
      process.stderr.write(`--- output of ${name}\n${(await logsOf(name)).slice(-4000)}\n`);
    }
    throw error;
  } finally {
    // The containers' cgroups would outlive the namespaces.
    await outcomeOf(["podman", "rm", "--all", "--force", "--time", "0"]);
  }
}

/** The main function of a test program. Both steps get the same temporary directory. */
export async function withPodman(steps: Steps): Promise<never> {
  const directory = process.env[SANDBOX];
  try {
    await (directory === undefined ? enterSandbox(steps) : runInSandbox(steps, directory));
  } catch (error) {
    process.stderr.write(`${Error.isError(error) ? error.stack : String(error)}\n`);
    process.exitCode = 1;
  }
  process.exit();
}
