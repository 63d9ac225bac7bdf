import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { answerSurface } from "./answers.ts";
import { codeSurfaces } from "./code-surface.ts";
import { intended } from "./intended.ts";
import { RELEASES } from "../harness/releases.ts";
import { complaints, type Difference, differences, type Surface } from "./surface.ts";

/*
 * `make compat`: does everything that a release had still exist? Adding is free. `--code` skips the responses of
 * running processes, and takes a second.
 *
 * `released/COMMIT/` is written by `node test/compat/main.ts --write COMMIT`, run in a checkout of that commit with
 * this directory copied into it. Then remove from make.json the targets that the user docs do not show.
 */

type Collect = (released: Surface | null) => Surface | Promise<Surface>;

const fileOf = (release: string, name: string): string =>
  path.join(import.meta.dirname, "released", release, `${name}.json`);
const releasedSurface = (release: string, name: string): Surface =>
  JSON.parse(readFileSync(fileOf(release, name), "utf8")) as Surface;
const sorted = <T>(record: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1)));

async function write(release: string, surfaces: Readonly<Record<string, Collect>>): Promise<void> {
  for (const [name, collect] of Object.entries(surfaces)) {
    const { facts, demands } = await collect(null);
    const text = JSON.stringify({ facts: sorted(facts), demands: sorted(demands) }, null, 2);
    mkdirSync(path.dirname(fileOf(release, name)), { recursive: true });
    writeFileSync(fileOf(release, name), `${text}\n`);
  }
}

/** Whether a difference shows without running processes. */
const isOfCode = ({ name }: Difference): boolean =>
  RELEASES.every((release) => !(name in releasedSurface(release, "answers").facts));

/** @returns whether everything is as released or as intended. */
async function compare(surfaces: Readonly<Record<string, Collect>>): Promise<boolean> {
  const found: Difference[] = [];
  const counts: string[] = [];
  for (const release of RELEASES) {
    let count = 0;
    for (const [name, collect] of Object.entries(surfaces)) {
      const released = releasedSurface(release, name);
      count += Object.keys(released.facts).length;
      found.push(...differences(released, await collect(released)));
    }
    counts.push(`${count} of ${release}`);
  }
  const wrong = new Set(complaints(found, "answers" in surfaces ? intended : intended.filter(isOfCode)));
  for (const line of wrong) process.stdout.write(`compat: ${line}\n`);
  const result = wrong.size === 0 ? "all there" : `${wrong.size} broken; restore each, or list it in intended.ts`;
  process.stdout.write(`compat: released facts, ${counts.join(", ")}: ${result}\n`);
  return wrong.size === 0;
}

const { values } = parseArgs({ options: { code: { type: "boolean" }, write: { type: "string" } } });
let answers: Promise<Surface> | undefined;
const surfaces = { ...codeSurfaces, ...(values.code === true ? {} : { answers: () => (answers ??= answerSurface()) }) };
if (values.write !== undefined) await write(values.write, surfaces);
process.exit(values.write !== undefined || (await compare(surfaces)) ? 0 : 1);
