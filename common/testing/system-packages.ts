/* The system packages that tests need. They are installed only with consent, because they change the machine. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import path from "node:path";

interface SystemProgram {
  /** Any one of these names on the PATH, or of these absolute paths, is enough. */
  readonly names: readonly string[];
  /** Debian's packages. */
  readonly packages: readonly string[];
  /** An environment variable that can name the program instead. */
  readonly variable?: string;
}

const PROGRAMS = {
  chromium: {
    names: ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"],
    packages: ["chromium-headless-shell"],
    variable: "CHROMIUM",
  },
  debootstrap: { names: ["debootstrap"], packages: ["debootstrap"] },
  etcd: { names: ["etcd"], packages: ["etcd-server"] },
  "g++": { names: ["g++"], packages: ["g++"] },
  gcc: { names: ["gcc"], packages: ["gcc", "libc6-dev"] },
  ip: { names: ["ip"], packages: ["iproute2"] },
  iptables: { names: ["iptables"], packages: ["iptables"] },
  kcat: { names: ["kcat"], packages: ["kcat"] },
  nft: { names: ["nft"], packages: ["nftables"] },
  postgresql: { names: ["pg_createcluster", "initdb"], packages: ["postgresql"] },
  qemu: { names: ["qemu-aarch64-static"], packages: ["qemu-user-static"] },
  strace: { names: ["strace"], packages: ["strace"] },
  zstd: { names: ["/usr/include/zstd.h"], packages: ["libzstd-dev"] },
} as const satisfies Record<string, SystemProgram>;

interface Toolchain {
  readonly title: string;
  /** The oldest version that is accepted. */
  readonly version: string;
  /** The program that prints the version, and a pattern that captures it. */
  readonly program: string;
  readonly pattern: RegExp;
  readonly download: string;
}

/** Debian 12's packages of these are too old, so the tests never install them. */
const TOOLCHAINS = {
  // A JRE has no javac.
  java: {
    title: "Java",
    version: "25",
    program: "javac",
    pattern: /^javac ([\d.]+)/m,
    download: "a JDK, for example from https://adoptium.net",
  },
  maven: {
    title: "Maven",
    version: "3.10",
    program: "mvn",
    pattern: /Apache Maven ([\d.]+)/,
    download: "it from https://maven.apache.org",
  },
} as const satisfies Record<string, Toolchain>;

type PackagedName = keyof typeof PROGRAMS;
type ToolchainName = keyof typeof TOOLCHAINS;
export type ProgramName = PackagedName | ToolchainName;

const isToolchain = (name: ProgramName): name is ToolchainName => Object.hasOwn(TOOLCHAINS, name);

type Environment = Readonly<Record<string, string | undefined>>;

/** Debian has these directories only on root's PATH. */
const ROOT_DIRECTORIES = ["/usr/sbin", "/sbin"];

export function isOnPath(name: string, env: Environment = process.env): boolean {
  const directories = [...(env["PATH"] ?? "").split(path.delimiter), ...ROOT_DIRECTORIES];
  return directories.some((directory) => existsSync(path.resolve(directory, name)));
}

/** One line that says what to install; null if the PATH has the required version or a newer one. */
export function toolchainProblem(name: ToolchainName, env: Environment = process.env): string | null {
  const { title, version, program, pattern, download } = TOOLCHAINS[name];
  // Java 8 knows only this form of the option, and prints to stderr.
  const { stdout, stderr } = spawnSync(program, ["-version"], { env, encoding: "utf8" });
  const found = pattern.exec(`${stdout}\n${stderr}`)?.[1];
  if (found !== undefined && found.localeCompare(version, "en", { numeric: true }) >= 0) return null;
  const actual = found === undefined ? `no working ${program}` : `${program} ${found}`;
  return `${title} ${version} or newer is needed, but the PATH has ${actual}; install ${download}`;
}

function missingPackages(programs: readonly PackagedName[], env: Environment): string[] {
  const isPresent = ({ names, variable }: SystemProgram): boolean =>
    (variable !== undefined && Boolean(env[variable])) || names.some((name) => isOnPath(name, env));
  return [...new Set(programs)].flatMap((name) => (isPresent(PROGRAMS[name]) ? [] : PROGRAMS[name].packages));
}

function aptGet(args: readonly string[], env: Environment): boolean {
  const [file = "", ...before] = process.getuid?.() === 0 ? ["apt-get"] : ["sudo", "apt-get"];
  const options = { env: { ...env, DEBIAN_FRONTEND: "noninteractive" }, stdio: "inherit" } as const;
  return spawnSync(file, [...before, "--quiet", ...args], options).status === 0;
}

/**
 * Installs the programs that are missing, if `CI=true` or `INSTALL_PACKAGES=1` is set.
 * @throws Error that names the packages, if a program is missing and was not installed.
 * @throws Error that names the required version, if Java or Maven is missing or too old.
 */
export function requirePrograms(programs: readonly ProgramName[], env: Environment = process.env): void {
  for (const name of new Set(programs.filter(isToolchain))) {
    const problem = toolchainProblem(name, env);
    if (problem !== null) throw new Error(problem);
  }
  const packaged = programs.filter((name) => !isToolchain(name));
  const packages = missingPackages(packaged, env);
  if (packages.length === 0) return;
  const missing = `these Debian packages, or their equivalents, are missing: ${packages.join(" ")}`;
  if (env["CI"] !== "true" && env["INSTALL_PACKAGES"] !== "1") {
    throw new Error(`${missing}; install them, or add INSTALL_PACKAGES=1 to install them with apt-get`);
  }
  if (!(aptGet(["update"], env) && aptGet(["install", "--yes", "--no-install-recommends", ...packages], env))) {
    throw new Error(`${missing}; apt-get could not install them`);
  }
}
