import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";

interface SavedLog {
  readonly logStart: Offset;
  readonly keptStart: Offset;
  flush(): Promise<void>;
}

interface Saving {
  readonly checkpoint: () => Promise<void>;
  readonly onFailure: (error: unknown) => void;
}

/**
 * The log start that a restart finds. A replica confirms a deletion, or may lead, only once the restart would hide the
 * deleted records too.
 */
export class SavedStart {
  readonly #log: SavedLog;
  #stored: Offset;
  /** After a truncation a restart may ignore the checkpoint, until the log start is saved again. */
  #isCut = false;
  #cuts = 0;

  /** Created when the log is opened: the log then begins where a restart has just found it. */
  constructor(log: SavedLog) {
    this.#log = log;
    this.#stored = log.logStart;
  }

  /** The checkpoint has this log start or a higher one. */
  get stored(): Offset {
    return this.#stored;
  }

  get isSaved(): boolean {
    return !this.#isCut && this.#stored >= this.#log.logStart;
  }

  /** Calls `done` once a restart finds the log start that is in force now; at once if it does already. */
  save(done: () => void, { checkpoint, onFailure }: Saving): void {
    if (this.isSaved) return done();
    const saved = this.#noteLater(this.#log.logStart);
    this.#log.flush().then(checkpoint).then(saved).then(done, onFailure);
  }

  /** To be called right before a checkpoint of the log is written. Call the result when that checkpoint is durable. */
  beginSave(): () => void {
    return this.#noteLater(this.#log.keptStart);
  }

  #noteLater(start: Offset): () => void {
    const cuts = this.#cuts;
    return () => {
      if (cuts !== this.#cuts) return;
      this.#isCut = false;
      this.#stored = higherOffset(this.#stored, start);
    };
  }

  /** The log is cut, perhaps below its start: records that were hidden may appear again. */
  cut(): void {
    this.#cuts++;
    this.#isCut = true;
    this.#stored = lowerOffset(this.#stored, this.#log.logStart);
  }
}
