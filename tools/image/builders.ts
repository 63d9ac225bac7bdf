import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

/** The image's architectures, with their names in npm (`cpu`) and in `uname -m` (`machine`). */
export const ARCHITECTURES = {
  amd64: { cpu: "x64", machine: "x86_64" },
  arm64: { cpu: "arm64", machine: "aarch64" },
} as const;
export type Architecture = keyof typeof ARCHITECTURES;

/** `dev` adds a shell and Kafka's scripts to `production`. The Dockerfile has a target of each name. */
export const VARIANTS = ["production", "dev"] as const;
export type Variant = (typeof VARIANTS)[number];

const ENGINES = ["docker", "podman"] as const;
export type Engine = (typeof ENGINES)[number];
export type Builder = Engine | "daemonless";

const ENGINE_TIMEOUT_MS = 30_000;

/** The properties of a machine that decide how it builds the image. */
export interface Host {
  readonly cpu: string;
  /** Whether it is Linux with glibc, so that its Node and libraries can go into the image. */
  readonly hasGlibc: boolean;
  /** Debian's mirrors have the libraries of every architecture. */
  readonly isDebian: boolean;
  isRunning(engine: Engine): boolean;
}

export function thisHost(): Host {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return {
    cpu: process.arch,
    hasGlibc: header.glibcVersionRuntime !== undefined,
    isDebian: existsSync("/etc/os-release") && /^ID=debian$/m.test(readFileSync("/etc/os-release", "utf8")),
    isRunning: (engine) => spawnSync(engine, ["info"], { stdio: "ignore", timeout: ENGINE_TIMEOUT_MS }).status === 0,
  };
}

/** Parses `ARCH`. @throws Error for an unsupported value. */
export function architecturesOf(value: string): [Architecture, ...Architecture[]] {
  if (value === "both") return ["amd64", "arm64"];
  for (const [name, { cpu, machine }] of Object.entries(ARCHITECTURES)) {
    if ([name, cpu, machine].includes(value)) return [name as Architecture];
  }
  throw new Error(`ARCH must be amd64, arm64 or both, not "${value}"`);
}

/** Parses `VARIANT`. @throws Error for an unsupported value. */
export function variantOf(value: string): Variant {
  const variant = VARIANTS.find((name) => name === (value || "production"));
  if (variant === undefined) throw new Error(`VARIANT must be production or dev, not "${value}"`);
  return variant;
}

export const runningEngine = (host: Host): Engine | undefined => ENGINES.find((engine) => host.isRunning(engine));

/**
 * The requested builder; by default the daemonless build where it works, else Docker, else Podman.
 * @throws Error that says what to install or start.
 */
export function builderFor(
  host: Host,
  architecture: Architecture,
  requested = "",
  variant: Variant = "production",
): Builder {
  const engine = ENGINES.find((name) => name === requested);
  if (engine !== undefined) {
    if (host.isRunning(engine)) return engine;
    throw new Error(`\`${engine} info\` failed: install and start ${engine}`);
  }
  if (requested !== "" && requested !== "daemonless") {
    throw new Error(`BUILDER must be daemonless, docker or podman, not "${requested}"`);
  }
  const isNative = ARCHITECTURES[architecture].cpu === host.cpu;
  const needsDebian = !isNative || variant === "dev";
  if (host.hasGlibc && (!needsDebian || host.isDebian)) return "daemonless";
  const image = variant === "dev" ? "the development image" : architecture;
  const reason = `the daemonless build for ${image} needs ${needsDebian ? "Debian" : "Linux with glibc"}`;
  if (requested !== "") throw new Error(`${reason}: use BUILDER=docker or BUILDER=podman`);
  const running = runningEngine(host);
  if (running === undefined) throw new Error(`install and start Docker or Podman: ${reason}`);
  return running;
}
