import path from "node:path";
import { readText, writeJson } from "../local/files.ts";
import type { KeptFiles } from "./kept-files.ts";

export const optionsFileOf = (folder: string, id: number): string =>
  path.join(folder, "run", id < 0 ? "controller.json" : `broker-${id}.json`);

/** The files in `run/` from which the processes read their options when they start. The controller has the id −1. */
export class OptionsFiles {
  readonly #folder: string;
  readonly #kept: KeptFiles;
  /** What each process is started with, by its id. */
  readonly #options = new Map<number, object>();

  constructor(folder: string, kept: KeptFiles) {
    this.#folder = folder;
    this.#kept = kept;
  }

  pathOf(id: number): string {
    return optionsFileOf(this.#folder, id);
  }

  /** Returns whether the file had other options. */
  set(id: number, options: object): boolean {
    this.#options.set(id, options);
    return this.restore(id);
  }

  /** Rewrites the file unless it has the current options, and returns whether it did. */
  restore(id: number): boolean {
    const [file, options] = [this.pathOf(id), this.#options.get(id)];
    if (readText(file)?.trimEnd() === JSON.stringify(options)) return false;
    writeJson(file, options, { survivesPowerCut: false });
    return true;
  }

  /** Changes what the controller's next start reads. */
  updateController(changed: object): void {
    const options = { ...this.#options.get(-1), ...changed };
    this.#options.set(-1, options);
    this.#kept.write(this.pathOf(-1), options);
  }
}
