/* Builds the client programs under .cache/, once for each version of their sources. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { run } from "../../test/harness/systems/jars.ts";

export const CLIENTS = ["franz-go", "librdkafka"] as const;
export type ClientName = (typeof CLIENTS)[number];

const LIBRDKAFKA_VERSION = "2.14.1";
const SOURCES: Readonly<Record<ClientName, string>> = { "franz-go": "franz-go/main.go", librdkafka: "librdkafka.c" };

const sourcePath = (name: string): string => path.join(import.meta.dirname, name);

export function versionOf(client: ClientName): string {
  if (client === "librdkafka") return LIBRDKAFKA_VERSION;
  return /franz-go v(\S+)/.exec(readFileSync(sourcePath("franz-go/go.mod"), "utf8"))![1]!;
}

async function runTool(program: string, args: readonly string[]): Promise<void> {
  const { status, output } = await run(program, args);
  if (status !== 0) throw new Error(`cannot build a client with ${program}: ${output}`);
}

async function build(client: ClientName, output: string): Promise<void> {
  if (client === "franz-go") return runTool("go", ["build", "-C", sourcePath(client), "-buildvcs=false", "-o", output]);
  const prefix = path.join(root, ".cache", `librdkafka-${LIBRDKAFKA_VERSION}`);
  if (!existsSync(path.join(prefix, "lib", "librdkafka.so"))) {
    const source = ["--channel", "conda-forge", "--override-channels", `librdkafka=${LIBRDKAFKA_VERSION}`];
    await runTool("micromamba", ["create", "--yes", "--quiet", "--prefix", prefix, ...source]);
  }
  const library = [`-I${prefix}/include`, `-L${prefix}/lib`, `-Wl,-rpath,${prefix}/lib`, "-lrdkafka"];
  await runTool("gcc", ["-std=gnu23", "-O2", "-pthread", "-o", output, sourcePath(SOURCES[client]), ...library]);
}

/** The path of the program. franz-go needs Go; librdkafka needs gcc and micromamba. */
export async function driverProgram(client: ClientName): Promise<string> {
  const source = readFileSync(sourcePath(SOURCES[client]));
  const hash = createHash("sha256").update(source).digest("hex").slice(0, 12);
  const program = path.join(root, ".cache", "bench", "drivers", `${client}-${versionOf(client)}-${hash}`);
  if (existsSync(program)) return program;
  mkdirSync(path.dirname(program), { recursive: true });
  await build(client, `${program}.${process.pid}`);
  renameSync(`${program}.${process.pid}`, program);
  return program;
}
