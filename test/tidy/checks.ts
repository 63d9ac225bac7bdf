import path from "node:path";
import type { Layer } from "./layer.ts";
import { harness, isPure, layers, suiteExceptions } from "./layers.ts";
import { importsOf, lineAt, type SourceFile, stripped } from "./source.ts";

/** Every check returns the violations that it found, one line each: where, what, and what to do instead. */
export type Breaks = string[];

const linesMax = 600;
const columnsMax = 120;

const isWithin = (file: string, folder: string): boolean =>
  file === folder || file.startsWith(`${folder}/`) || file === `${folder}.ts`;

export const layerOf = (file: string): Layer | undefined =>
  layers
    .filter((layer) => isWithin(file, layer.path))
    .sort((a, b) => b.path.length - a.path.length)
    .at(0);

/** Where a specifier of ours leads, relative to the root; undefined for packages and node's own modules. */
export function targetOf(file: string, specifier: string): string | undefined {
  const alias = /^#(adapters|base|contract|planner|ports|protocol|testing)\//.exec(specifier);
  if (alias !== null) return `common/${specifier.slice(1)}`;
  if (specifier.startsWith(".")) return path.posix.join(path.posix.dirname(file), specifier);
  return undefined;
}

const suiteOf = (file: string): string => /^test\/[^/]+(?=\/)/.exec(file)?.[0] ?? "test";

/** Unlike the layers, this rule also applies to test files. */
function suiteBreak(file: string, target: string): string | undefined {
  if (!file.startsWith("test/") || !/^(test|bench)\//.test(target)) return undefined;
  const suite = suiteOf(file);
  if (target.startsWith("test/") && suiteOf(target) === suite) return undefined;
  if ([harness, ...(suiteExceptions[suite] ?? [])].some((allowed) => isWithin(target, allowed))) return undefined;
  return `imports ${target}: ${suite} may import no other suite and no benchmark; move shared code into ${harness}`;
}

function importBreak(file: SourceFile, specifier: string): string | undefined {
  const target = targetOf(file.path, specifier);
  const from = layerOf(file.path);
  if (target === undefined || from === undefined) return undefined;
  if (!/\.(c?ts|tsx|css|cjs|json)$/.test(target)) return `imports "${specifier}": write the path with its .ts`;
  const isTest = file.path.endsWith(".test.ts") || file.path.includes("/testing/");
  const mayUseTests = file.path.startsWith("test/") || (file.path.startsWith("bench/") && isWithin(target, harness));
  if (target.startsWith("test/") && !mayUseTests && !isTest) {
    return `imports ${target}: nothing imports test/; move shared code into a layer`;
  }
  const betweenSuites = suiteBreak(file.path, target);
  if (betweenSuites !== undefined) return betweenSuites;
  const isCommon = target.startsWith("common/");
  if (isCommon && file.path.startsWith("common/") !== specifier.startsWith(".")) {
    return `imports "${specifier}": common/ is relative inside itself, and #base/*, #ports/*, … everywhere else`;
  }
  // A test may use fakes and any other layer: the table applies only to production code.
  if (isTest) return undefined;
  const excluded = from.mayNot?.find((directory) => isWithin(target, directory));
  if (excluded !== undefined) return `imports ${target}: ${from.path} may not import ${excluded}; ${from.hint}`;
  if (isWithin(target, from.path)) return undefined;
  if (from.may.some((allowed) => isWithin(target, allowed))) return undefined;
  const may = from.may.length === 0 ? "nothing of ours" : from.may.join(", ");
  return `imports ${target}: ${from.path} may import ${may}; ${from.hint}`;
}

export const importBreaks = (files: readonly SourceFile[]): Breaks =>
  files.flatMap((file) =>
    importsOf(file).flatMap(({ specifier, line }) => {
      const broken = importBreak(file, specifier);
      return broken === undefined ? [] : [`${file.path}:${line} ${broken}`];
    }),
  );

const KAFKA_LIBRARY = /^(?:@platformatic\/kafka|kafkajs|@confluentinc\/kafka-javascript|node-rdkafka)(?:\/|$)/;
export const SHIPPED = /^(?!(?:test|bench|examples)\/)(?!.*(?:\.test\.ts$|\/testing\/))/;

/** Shipped code has one Kafka client (docs/adr/0044). Tests, benchmarks and examples use the libraries of users. */
export const kafkaLibraryBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter((file) => SHIPPED.test(file.path))
    .flatMap((file) =>
      importsOf(file)
        .filter(({ specifier }) => KAFKA_LIBRARY.test(specifier))
        .map(({ specifier, line }) => `${file.path}:${line} imports ${specifier}: use the Kafka client in client/`),
    );

const impurities: readonly { pattern: RegExp; instead: string }[] = [
  { pattern: /\b(?:async|await|Promise)\b/g, instead: "a pure file never waits: return what to do, a shell does it" },
  { pattern: /\b(?:Date|performance)\s*[.(]/g, instead: "time is an argument" },
  { pattern: /\bMath\s*\.\s*random\b/g, instead: "randomness is an argument" },
  {
    pattern: /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask)\b/g,
    instead: "return what to do, a shell does it",
  },
  { pattern: /\b(?:console|process)\s*\./g, instead: "return a value, a shell logs it" },
];
const impureModules = /common\/(?:base\/(?:clock|random|logging|metrics)|ports\/[\w-]+)\.ts$/;

function purityBreaksOf(file: SourceFile): Breaks {
  const code = stripped(file.text);
  const words = impurities.flatMap(({ pattern, instead }) =>
    [...code.matchAll(pattern)].map(
      (match) => `${file.path}:${lineAt(code, match.index)} has "${match[0].replace(/[.(\s]+$/, "")}": ${instead}`,
    ),
  );
  const modules = importsOf(file).flatMap(({ specifier, line }) =>
    specifier.startsWith("node:") || impureModules.test(targetOf(file.path, specifier) ?? "")
      ? [`${file.path}:${line} imports ${specifier}: pass time and randomness in, log in a shell`]
      : [],
  );
  return [...words, ...modules];
}

/** Pure files contain no async, clock, randomness, logging or metrics. */
export const purityBreaks = (files: readonly SourceFile[]): Breaks =>
  files.filter((file) => isPure(file.path)).flatMap(purityBreaksOf);

const ownScheduling = [
  /\bTimer\b|\.(?:after|soon)(?=\()|(?<!\.)\bevery(?=\()/g,
  /\bnew Backoff\b|\bbackoffMs(?=\()|#(?:failures|attempts) = 0|\bretryAtMs\b/g,
];

/** Files that create tasks leave timers and retry counters to the scheduler (docs/adr/0065). */
export const schedulingBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter(({ path: name, text }) => SHIPPED.test(name) && name.startsWith("broker/") && /\btasks\.add/.test(text))
    .flatMap((file) => {
      const code = stripped(file.text);
      return ownScheduling
        .flatMap((pattern) => [...code.matchAll(pattern)])
        .map(
          (match) => `${file.path}:${lineAt(code, match.index)} has "${match[0]}": use a task's wakeWithin or backoff`,
        );
    });

/** The default ports, and what the simulator does not run: listener probes, TLS, and schema registries. */
const WITHOUT_PORTS = /^client\/(?:retry-budget\.ts|network\/(?:node-ports|listener-probe|tls-failure)\.ts|schemas\/)/;
const realTime = [
  /\b(?:Date\.now|performance\.now|process\.hrtime|Math\.random|AbortSignal\.timeout)\b|\bnew Date\(\)/g,
  /\b(?:setTimeout|setInterval|setImmediate|nodeClock)\b|(?<![.#\w])pause(?=\()|\bnew RetryBudget\([^,)]*\)/g,
];

/** The simulator runs the client and the mirror, so they get time and sockets from `ClientPorts`. */
export const portBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter(({ path: name }) => /^(?:client|mirror)\//.test(name) && SHIPPED.test(name) && !WITHOUT_PORTS.test(name))
    .flatMap((file) => {
      const code = stripped(file.text);
      const times = realTime
        .flatMap((pattern) => [...code.matchAll(pattern)])
        .map((match) => `${file.path}:${lineAt(code, match.index)} has "${match[0]}": use the client's clock`);
      const sockets = [...file.text.matchAll(/^import (?!type )[^;]*"(node:(?:net|tls|https?|dns))"/gm)].map(
        (match) => `${file.path}:${lineAt(file.text, match.index)} imports ${match[1]}: use the client's ports`,
      );
      return [...times, ...sockets];
    });

const SECRET = String.raw`[\w.#]*(?:[pP]assword|[sS]ecret|[tT]oken|[pP]roof|[sS]ignature)`;
/** Whether there is one at all is no secret. */
const KNOWN = String.raw`(?:null|undefined|true|false|""|\d)`;
const [before, behind] = [
  String.raw`${SECRET}\s*[!=]==?\s*(?!${KNOWN})[\w#"]`,
  String.raw`(?!${KNOWN})[\w.#\]")]+\s*[!=]==?\s*${SECRET}(?![\w(.])`,
];
const comparison = new RegExp(String.raw`(?<![\w.#])(?:${before}|${behind})`, "g");

/** Where clients send secrets, the response time must not reveal how much of a secret was correct. */
export const secretBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter(({ path: name }) => /^(broker|common\/adapters)\/(?!.*(\.test\.ts$|\/testing\/))/.test(name))
    .flatMap((file) =>
      [...stripped(file.text).matchAll(comparison)].map(
        (match) =>
          `${file.path}:${lineAt(stripped(file.text), match.index)} compares a secret by "${match[0]}": ` +
          "use isSameSecret of broker/security/credentials.ts, which takes equally long",
      ),
    );

/** The state function, and code that handles the rows of partitions whose replicas it does not have. */
const ROW_FLAG_READERS = new Set([
  "broker/replication/replica-state.ts",
  "broker/control/metadata-image.ts",
  "broker/handlers/shared/leaders.ts",
  "broker/handlers/cluster/32003-describe-topic-details.ts",
  "broker/backup/points/point-entries.ts",
  "broker/backup/restore/restore-loader.ts",
]);

/** A replica's state is derived in one place (docs/adr/0063). */
export const rowFlagBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter(({ path: name }) => name.startsWith("broker/") && SHIPPED.test(name) && !ROW_FLAG_READERS.has(name))
    .flatMap((file) => {
      const code = stripped(file.text);
      return [...code.matchAll(/\bawaits(?:Store|Restore)\b/g)].map(
        (match) => `${file.path}:${lineAt(code, match.index)} reads ${match[0]}: use the replica's state or its term`,
      );
    });

// In pieces, so that this file does not break its own rule.
const unfinished = new RegExp(`\\bFIX${"ME"}\\b|\\bTO${"DO"}\\b(?!\\(#\\d+\\))`, "g");

/** Nothing half done is committed; what waits for later carries a number. */
export const unfinishedBreaks = (files: readonly SourceFile[]): Breaks =>
  files.flatMap((file) =>
    [...file.text.matchAll(unfinished)].map(
      (match) => `${file.path}:${lineAt(file.text, match.index)} has ${match[0]}: finish it, or write its number`,
    ),
  );

/** A file is one idea, a line fits a screen. */
export function sizeBreaks(files: readonly SourceFile[]): Breaks {
  return files.flatMap((file) => {
    const lines = file.text.replace(/\n$/, "").split("\n");
    const broken: Breaks = [];
    if (lines.length > linesMax) {
      broken.push(`${file.path} has ${lines.length} lines: at most ${linesMax}; split it by idea`);
    }
    for (const [index, line] of lines.entries()) {
      if (line.length > columnsMax && !/https?:\/\//.test(line)) {
        broken.push(`${file.path}:${index + 1} has ${line.length} columns: at most ${columnsMax}; break the line`);
      }
    }
    return broken;
  });
}

/** No file whose only content is what other files export. */
export function barrelBreaks(files: readonly SourceFile[]): Breaks {
  return files.flatMap((file) => {
    const code = stripped(file.text);
    const rest = code.replace(/\bexport\s+(?:type\s+)?(?:\*(?:\s+as\s+\w+)?|\{[^}]*\})\s*from\s*"[^"]*"\s*;?/g, "");
    if (rest === code || rest.trim() !== "") return [];
    return [`${file.path} only passes on what others export: import from the file that has it`];
  });
}

// In pieces for the same reason as above.
const machinePaths = new RegExp(`(?<![\\w.@~/-])/(?:ro${"ot"}|ho${"me"}|Us${"ers"}|wo${"rk"})/[\\w.-]+`, "g");
const registryUrl = /https?:\/\/([^/\s"'`)>]*(?:registry|artifactory|nexus|mirror|proxy)[^/\s"'`)>]*)/gi;
const publicRegistries = new Set(["registry.npmjs.org"]);

/** The repository stands alone: no path of a machine, no host of a private registry. */
export const placeBreaks = (files: readonly SourceFile[]): Breaks =>
  files.flatMap((file) => {
    const paths = [...file.text.matchAll(machinePaths)].map(
      (match) =>
        `${file.path}:${lineAt(file.text, match.index)} names ${match[0]}: a path of one machine; make it relative`,
    );
    const hosts = [...file.text.matchAll(registryUrl)]
      .filter((match) => !publicRegistries.has(match[1] as string))
      .map(
        (match) =>
          `${file.path}:${lineAt(file.text, match.index)} names ${match[1]}: a registry is the user's to choose`,
      );
    return [...paths, ...hosts];
  });
