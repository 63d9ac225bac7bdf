import { randomBytes } from "node:crypto";
import path from "node:path";
import { TOKEN_FILE, tokenIn } from "../local/cluster-file.ts";
import { writeJson, writeSecretFile } from "../local/files.ts";
import { PLACE_FILE, placeOf } from "./directory-location.ts";

/** The token with which the processes of a local cluster authenticate to each other. */
export class ClusterToken {
  readonly #folder: string;
  readonly file: string;
  #value = "";
  #copy = "";

  constructor(folder: string) {
    this.#folder = folder;
    this.file = path.join(folder, TOKEN_FILE);
  }

  get value(): string {
    return this.#value;
  }

  /** Identifies this copy of the data directory; "" for the original. */
  get copy(): string {
    return this.#copy;
  }

  /**
   * A folder that was copied gets a token of its own: the copy knows the original's brokers by id, cluster and address,
   * and neither may ever talk to the other's.
   */
  loadOrCreate({ isRunning }: { isRunning: boolean }): void {
    const placeFile = path.join(this.#folder, "run", PLACE_FILE);
    const { isSame, now } = placeOf(this.#folder, placeFile);
    this.#copy = now.copy;
    const before = tokenIn(this.file);
    const isKept = before !== null && (isSame || isRunning);
    this.#value = isKept ? before : randomBytes(32).toString("base64url");
    if (!isKept) writeSecretFile(this.file, this.#value);
    if (!isSame) writeJson(placeFile, now, { survivesPowerCut: true });
  }

  /** Rewrites the file if it is missing or damaged. */
  restore(): void {
    const stored = tokenIn(this.file);
    // The processes read the file again when it changes, so a usable token in it takes precedence.
    if (stored === null) writeSecretFile(this.file, this.#value);
    else this.#value = stored;
  }
}
