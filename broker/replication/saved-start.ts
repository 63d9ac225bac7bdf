import type { Offset } from "#base/ids.ts";

interface SavedLog {
  readonly logStart: Offset;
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
  /** Null after a cut, until the log start is saved again. */
  #start: Offset | null;
  #cuts = 0;

  /** Created when the log is opened: the log then begins where a restart has just found it. */
  constructor(log: SavedLog) {
    this.#log = log;
    this.#start = log.logStart;
  }

  /** Calls `done` once a restart finds the log start that is in force now; at once if it does already. */
  save(done: () => void, { checkpoint, onFailure }: Saving): void {
    const { logStart } = this.#log;
    if (this.#start !== null && this.#start >= logStart) return done();
    const cuts = this.#cuts;
    const saved = this.#log.flush().then(checkpoint);
    saved
      .then(() => {
        if (cuts === this.#cuts && logStart > (this.#start ?? -1)) this.#start = logStart;
      })
      .then(done, onFailure);
  }

  /** The log is cut, perhaps below its start: records that were hidden may appear again. */
  cut(): void {
    this.#cuts++;
    this.#start = null;
  }
}
