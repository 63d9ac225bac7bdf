import { closeSync, fstatSync, openSync, readdirSync, readSync, statSync, writeSync } from "node:fs";
import path from "node:path";
import type { SeededRandom } from "../harness/random.ts";

/** The same byte in a rewritten file is a coincidence; the same byte after the same bytes is the damage. */
const CONTEXT_BYTES = 16;

/** The extension of a segment's file, or the name of any other file. */
export const kindOf = (file: string): string => path.basename(file).replace(/^\d+/, "");

/** Returns null if the file does not exist: a running broker deletes and renames files. */
function withFile<T>(file: string, use: (descriptor: number) => T): T | null {
  let descriptor: number;
  try {
    descriptor = openSync(file, "r+");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
  try {
    return use(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Up to `CONTEXT_BYTES` that end at `position`; null if the file is shorter. */
function bytesUpTo(descriptor: number, position: number): Buffer | null {
  const bytes = Buffer.alloc(Math.min(CONTEXT_BYTES, position + 1));
  return readSync(descriptor, bytes, 0, bytes.length, position + 1 - bytes.length) === bytes.length ? bytes : null;
}

/** A broker never reads these again. */
const DISCARDED = /\.(deleted|damaged)$/;

/** The regular files below `directory` that are neither empty nor discarded. */
export function filesIn(directory: string): string[] {
  const files: string[] = [];
  const visit = (file: string): void => {
    const stats = statSync(file, { throwIfNoEntry: false });
    if (stats?.isFile() === true && stats.size > 0 && !DISCARDED.test(file)) files.push(file);
    if (stats?.isDirectory() !== true) return;
    try {
      for (const name of readdirSync(file).sort()) visit(path.join(file, name));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  };
  visit(directory);
  return files;
}

/** Segments half of the time. All other kinds of file are equally likely, however few files they have. */
export function chooseFile(files: readonly string[], random: SeededRandom): string {
  const byKind = Map.groupBy(files, kindOf);
  const segments = byKind.get(".log");
  return random.pick(segments !== undefined && random.chance(0.5) ? segments : random.pick([...byKind.values()]));
}

/** One changed byte of a file. */
export class DamagedByte {
  readonly file: string;
  readonly #position: number;
  readonly #original: number;
  readonly #context: Buffer;

  private constructor(file: string, change: { position: number; original: number; context: Buffer }) {
    this.file = file;
    this.#position = change.position;
    this.#original = change.original;
    this.#context = change.context;
  }

  /** Flips one bit or several of a random byte, in place. Returns null if the file is missing or empty by now. */
  static inflict(file: string, random: SeededRandom): DamagedByte | null {
    const mask = random.chance(0.5) ? 1 << random.below(8) : random.between(1, 255);
    return withFile(file, (descriptor) => {
      const position = random.below(fstatSync(descriptor).size);
      const context = bytesUpTo(descriptor, position);
      if (context === null) return null;
      const original = context.at(-1)!;
      context[context.length - 1] = original ^ mask;
      writeSync(descriptor, context, context.length - 1, 1, position);
      return new DamagedByte(file, { position, original, context });
    });
  }

  /** False once the byte is repaired, or its file is rewritten, truncated or deleted. */
  get isPresent(): boolean {
    return withFile(this.file, (descriptor) => bytesUpTo(descriptor, this.#position)?.equals(this.#context)) ?? false;
  }

  undo(): void {
    if (!this.isPresent) return;
    withFile(this.file, (descriptor) => writeSync(descriptor, Buffer.of(this.#original), 0, 1, this.#position));
  }

  toString(): string {
    return `byte ${this.#position} of ${this.file}, changed from ${this.#original} to ${this.#context.at(-1)}`;
  }
}
