import { existsSync, readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import path from "node:path";
import { mavenJars } from "#testing/maven.ts";
import { requirePrograms, toolchainProblem } from "#testing/system-packages.ts";
import { root } from "../root.ts";
import { oneLine } from "./cell.ts";
import { built, type Installed, sourceOf } from "./install.ts";
import { type Command, run } from "../program.ts";

const NPM_CI = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"] as const;

/** A driver in TypeScript, under the checkout's own Node. */
const nodeDriver = (name: string): Command => ({
  file: process.execPath,
  args: ["--disable-warning=ExperimentalWarning", path.join(sourceOf(name), "driver.ts")],
});

/** A library that the project has anyway, under the driver in `clients/NAME`. */
export async function ofTheProject(name: string, library: string): Promise<Installed> {
  const manifest = path.join(root, "node_modules", library, "package.json");
  const { version } = JSON.parse(readFileSync(manifest, "utf8")) as { version: string };
  return { ok: true, version, command: nodeDriver(name) };
}

/** The exact version that a client's own file of dependencies names. */
function versionIn(name: string, file: string, pattern: RegExp): string {
  return pattern.exec(readFileSync(path.join(sourceOf(name), file), "utf8"))?.[1] ?? "unknown";
}

/** A driver in Python, in a virtual environment of the client's requirements.txt. */
export async function python(name: string, library: string, driver = "driver.py"): Promise<Installed> {
  const done = await built(name, (folder) => [
    ["python3", "-m", "venv", "venv"],
    [path.join(folder, "venv", "bin", "pip"), "install", "-q", "--no-compile", "-r", "requirements.txt"],
  ]);
  if (!done.ok) return done;
  const file = path.join(done.folder, "venv", "bin", "python");
  const version = versionIn(name, "requirements.txt", new RegExp(`^${library}==(.*)$`, "m"));
  return {
    ok: true,
    version,
    command: {
      file,
      args: [path.join(done.folder, driver)],
      env: { DRIVERS: sourceOf(""), PYTHONPYCACHEPREFIX: path.join(done.folder, "bytecode") },
    },
  };
}

/** Quick to start, and no more threads than a small machine has use for. */
export const SMALL_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"] as const;

/** Programs of Kafka's own jars. */
export const java = (...main: readonly string[]): Promise<Installed> => ofMaven("java", main);

/**
 * Programs of the jars that Maven fetches for the pom.xml in `clients/NAME`, with what is compiled beside them. The
 * first property there is the version.
 */
export async function ofMaven(name: string, main: readonly string[]): Promise<Installed> {
  const sources = readdirSync(sourceOf(name)).filter((file) => file.endsWith(".java"));
  const jars = await mavenJars(sourceOf(name));
  if (!jars.ok) return { ok: false, reason: oneLine(jars.reason) };
  const libraries = path.join(jars.folder, "*");
  const compile = ["javac", "-cp", libraries, "-d", "classes", ...sources] as const;
  const done = await built(name, () => (sources.length === 0 ? [] : [compile]));
  if (!done.ok) return done;
  const classes = `${path.join(done.folder, "classes")}:${libraries}`;
  const logging = `-Dlog4j2.configurationFile=${path.join(sourceOf("java"), "log4j2.properties")}`;
  // JVMs in different PID namespaces can claim the same performance data file, and then print a warning to stdout.
  const args = [...SMALL_JVM, "-XX:-UsePerfData", "-Xmx256m", logging, "-cp", classes, ...main];
  const version = versionIn(name, "pom.xml", /<\w+\.version>(.*?)</);
  return { ok: true, version, command: { file: "java", args } };
}

/** By default, Apicurio serves its health checks and metrics on port 9000 of every interface. */
export const APICURIO_MANAGEMENT = ["-Dquarkus.management.host=127.0.0.1", "-Dquarkus.management.port=0"] as const;

/** A registry of schemas that keeps them in a topic: the whole program, as Maven has it. */
export async function apicurio(): Promise<Installed> {
  const problem = toolchainProblem("java") ?? toolchainProblem("maven");
  if (problem !== null) return { ok: false, reason: problem };
  const done = await built("apicurio", () => [["mvn", "-q", "-B", "dependency:unpack"]]);
  if (!done.ok) return done;
  const version = versionIn("apicurio", "pom.xml", /<apicurio.version>(.*)<\/apicurio.version>/);
  const jar = path.join(done.folder, "program", "quarkus-run.jar");
  const args = [...SMALL_JVM, "-Xmx384m", ...APICURIO_MANAGEMENT, "-jar", jar];
  return { ok: true, version, command: { file: "java", args } };
}

/** A driver in Go, built by the go.mod beside it. */
async function goDriver(name: string): Promise<Installed> {
  const done = await built(name, () => [["go", "build", "-o", "driver", "."]]);
  if (!done.ok) return done;
  const version = versionIn(name, "go.mod", new RegExp(`${name} v(.*)$`, "m"));
  return { ok: true, version, command: { file: path.join(done.folder, "driver"), args: [] } };
}

export const franzGo = (): Promise<Installed> => goDriver("franz-go");
export const kafkaGo = (): Promise<Installed> => goDriver("kafka-go");
export const sarama = (): Promise<Installed> => goDriver("sarama");

/** One program drives both libraries. */
export async function goSerializers(driver: string, module: string): Promise<Installed> {
  const done = await built("go-serializers", () => [["go", "build", "-o", "driver", "."]]);
  if (!done.ok) return done;
  const version = versionIn("go-serializers", "go.mod", new RegExp(`${module} v(.*)$`, "m"));
  return { ok: true, version, command: { file: path.join(done.folder, "driver"), args: [driver] } };
}

export async function javaScriptSerializers(driver: string, library: string): Promise<Installed> {
  const done = await built("javascript-serializers", () => [NPM_CI]);
  if (!done.ok) return done;
  const version = versionIn("javascript-serializers", "package.json", new RegExp(`"${library}": "(.*?)"`));
  return { ok: true, version, command: { file: process.execPath, args: [path.join(done.folder, driver)] } };
}

/** A driver in Rust, built by the Cargo.lock beside it. */
export async function rskafka(): Promise<Installed> {
  const done = await built("rskafka", () => [["cargo", "build", "-q", "--locked"]]);
  if (!done.ok) return done;
  const version = versionIn("rskafka", "Cargo.toml", /^rskafka = \{ version = "(.*?)"/m);
  return { ok: true, version, command: { file: path.join(done.folder, "target", "debug", "driver"), args: [] } };
}

/** Its scripts would fetch a binary, and the sources of what librdkafka is built from; here the system has those. */
const CONFLUENT = "node_modules/@confluentinc/kafka-javascript";

/**
 * librdkafka and its binding, built from the sources in the package for the system's Node: the only one with headers.
 * The steps are those of its own installation, without what fetches. It starts all compilers at once, unless told how
 * much load is enough.
 */
export async function confluentJavaScript(): Promise<Installed> {
  const prefix = (await run({ file: "node", args: [] }, ["-p", "path.join(process.execPath, '..', '..')"], 10_000)).out;
  const headers = path.join(prefix.trim(), "include", "node", "v8.h");
  if (!existsSync(headers)) return { ok: false, reason: `the system's Node has no headers: ${headers}` };
  const inMake = ["env", "CKJS_LINKING=dynamic", `MAKEFLAGS=-l${availableParallelism()}`] as const;
  const gyp = (verb: string) =>
    [
      ...inMake,
      "node",
      "node_modules/node-gyp/bin/node-gyp.js",
      verb,
      "-C",
      CONFLUENT,
      `--nodedir=${prefix.trim()}`,
    ] as const;
  try {
    await run({ file: "pkg-config", args: [] }, ["--exists", "libzstd"], 10_000).catch(() => requirePrograms(["zstd"]));
  } catch (error) {
    return { ok: false, reason: oneLine(String(error)) };
  }
  const done = await built("confluent-javascript", () => [
    NPM_CI,
    gyp("configure"),
    [...inMake, "node", `${CONFLUENT}/util/configure.js`],
    gyp("build"),
  ]);
  if (!done.ok) return done;
  const version = versionIn("confluent-javascript", "package.json", /kafka-javascript": "(.*?)"/);
  return { ok: true, version, command: { file: "node", args: [path.join(done.folder, "driver.mjs")] } };
}

export async function kcat(): Promise<Installed> {
  try {
    requirePrograms(["kcat"]);
    const { out: found } = await run({ file: "kcat", args: [] }, ["-V"], 10_000);
    const [, own, library] = /Version ([^ ]+).*?librdkafka ([^ ]+)/s.exec(found) ?? [];
    return { ok: true, version: `${own} (librdkafka ${library})`, command: nodeDriver("kcat") };
  } catch (error) {
    return { ok: false, reason: oneLine(String(error)) };
  }
}
