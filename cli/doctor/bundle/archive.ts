import { accessSync, closeSync, constants, lstatSync, openSync, rmSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import { TidemarkError } from "#base/errors.ts";
import { failed } from "../../local/files.ts";
import { INTERRUPTED } from "../../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../../terminal/signals.ts";

const OWNER_ONLY = 0o600;
const ARCHIVE_DIRECTORY = "tidemark-bundle";

/** Fails before the collection starts. @throws TidemarkError if the file exists or cannot be created. */
export function expectCreatable(file: string): void {
  const directory = path.dirname(file);
  let problem: string | null = null;
  try {
    if (lstatSync(file, { throwIfNoEntry: false }) !== undefined) problem = "already exists; use another name";
    else if (statSync(directory, { throwIfNoEntry: false }) === undefined) problem = "no such directory";
    else accessSync(directory, constants.W_OK);
  } catch (error) {
    throw failed(file, error);
  }
  if (problem !== null) throw new TidemarkError("BAD_INPUT", `${file}: ${problem}`);
}

/** Creates a gzipped tar archive that only its owner can read. @returns its size. @throws TidemarkError */
export async function writeArchive(file: string, files: ReadonlyMap<string, string>): Promise<number> {
  const archive = pack();
  for (const [name, text] of files) archive.entry({ name: `${ARCHIVE_DIRECTORY}/${name}`, mode: OWNER_ONLY }, text);
  archive.finalize();
  const bytes = gzipSync(await buffer(archive as AsyncIterable<Uint8Array>));
  // A signal that has a handler waits for the synchronous write, so ctrl-C leaves a complete file or none.
  const removeHandlers = onSignals([...STOP_SIGNALS, "SIGHUP"], { onFirst: () => process.exit(INTERRUPTED) });
  let descriptor: number | null = null;
  try {
    descriptor = openSync(file, "wx", OWNER_ONLY);
    writeFileSync(descriptor, bytes);
    return bytes.length;
  } catch (error) {
    if (descriptor !== null) rmSync(file, { force: true });
    throw failed(file, error);
  } finally {
    if (descriptor !== null) closeSync(descriptor);
    removeHandlers();
  }
}
