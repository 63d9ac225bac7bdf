/* What every run records about itself, and the file from which it is resumed and published. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { root } from "../../test/harness/root.ts";

export const CACHE = path.join(root, ".cache", "bench");

export interface RunDescription {
  readonly date: string;
  /** Missing in the results of older versions. */
  readonly commit?: string;
  /** The machine, and the versions of the systems and clients. */
  readonly setup: string;
}

const read = (file: string): string => readFileSync(path.join(root, file), "utf8");

export const describeKafka = (): string =>
  `Apache Kafka ${/<kafka\.version>([^<]+)</.exec(read("test/harness/systems/kafka/pom.xml"))?.[1]}`;

/** A run of this checkout that starts now. `others` follow the machine and Tidemark's version in the setup. */
export function describeRun(others: readonly string[]): Required<RunDescription> {
  const { version } = JSON.parse(read("package.json")) as { version: string };
  const git = spawnSync("git", ["describe", "--always", "--dirty", "--exclude=*"], { cwd: root, encoding: "utf8" });
  return {
    date: new Date().toISOString().slice(0, 10),
    commit: git.status === 0 ? git.stdout.trim() : "unknown",
    setup: [describeMachine(), `Tidemark ${version}`, ...others].join(", "),
  };
}

/** The names and versions of Tidemark and Kafka in a run's setup. */
export const systemsOf = ({ setup }: RunDescription): string[] => setup.match(/(Tidemark|Apache Kafka) [^ ,]+/g) ?? [];

/** The sentence that names the origin of published figures. `file` is their result file, beside the page. */
export function originOf(
  { date, setup }: RunDescription,
  { command, file }: { command: string; file?: string },
): string {
  const link = file === undefined ? "" : ` ([every round](${path.basename(file)}))`;
  return `\`${command}\` on ${date}${link}: ${setup}.`;
}

/** A path in the cache for the result of a run that starts now. */
export const newResultFile = (name: string): string =>
  path.join(CACHE, `${name}-${new Date().toISOString().replace(/:|\..*/g, "")}.json`);

/** Replaces `file` atomically, so that an interrupted run can be resumed. */
export function saveResult(file: string, result: RunDescription): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.part`, `${JSON.stringify(result, null, 2)}\n`);
  renameSync(`${file}.part`, file);
}

/** @throws Error unless the file has the field `marker`, which only the results of one benchmark have */
export function readResult<R extends RunDescription>(file: string, marker: keyof R): R {
  const result = JSON.parse(readFileSync(file, "utf8")) as R | null;
  if (result?.[marker] === undefined) throw new Error(`${file} is not a result of this benchmark`);
  return result;
}

/** @throws Error unless both runs have the same setup, commit and `fields` */
export function requireResumable<R extends RunDescription>(
  { earlier, current }: { readonly earlier: R; readonly current: R },
  fields: readonly (keyof R & string)[],
): void {
  const differing = (["setup", "commit", ...fields] as const).find((field) => earlier[field] !== current[field]);
  if (differing === undefined) return;
  const [was, is] = [earlier, current].map((run) => JSON.stringify(run[differing] ?? null));
  throw new Error(`cannot resume the run: its ${differing} is ${was}, not ${is}; start a new run`);
}
