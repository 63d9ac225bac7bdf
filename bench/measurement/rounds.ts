/* The order of measured rounds, and the repetition of disturbed ones. */

/** How often a measurement is tried before it counts as disturbed. */
export const ATTEMPTS = 3;

export interface Alternation<S> {
  /** Names the load of the subject's next round. Undefined if the subject needs no round now. */
  loadOf(subject: S): string | undefined;
  measure(subject: S): Promise<void>;
}

/**
 * Gives each subject one round per turn, until none needs another. The turns of one load start with each subject in
 * rotation: in a fixed order, the same subject would always meet the background work that another's round leaves.
 */
export async function alternate<S>(subjects: readonly S[], rounds: Alternation<S>): Promise<void> {
  const turnsByLoad = new Map<string, number>();
  for (;;) {
    const loads = subjects.map((subject) => rounds.loadOf(subject));
    const due = subjects.filter((_, index) => loads[index] !== undefined);
    if (due.length === 0) return;
    const turn = turnsByLoad.get(loads.join()) ?? 0;
    turnsByLoad.set(loads.join(), turn + 1);
    const first = turn % due.length;
    for (const subject of [...due.slice(first), ...due.slice(0, first)]) await rounds.measure(subject);
  }
}

/** Gives each subject `count` rounds of one load, as {@link alternate} orders them. */
export function alternateTimes<S>(
  count: number,
  subjects: readonly S[],
  measure: (subject: S) => Promise<void>,
): Promise<void> {
  const started = new Map(subjects.map((subject) => [subject, 0]));
  return alternate(subjects, {
    loadOf: (subject) => (started.get(subject)! < count ? "the load" : undefined),
    measure(subject) {
      started.set(subject, started.get(subject)! + 1);
      return measure(subject);
    },
  });
}

export interface Repetition<T> {
  readonly attempts: number;
  measure(): Promise<T>;
  isDisturbed(attempt: T): boolean;
  /** Receives each attempt that is repeated. */
  discard(attempt: T): void;
}

/** Resolves to the first undisturbed attempt, or to the last attempt if all are disturbed. */
export async function untilUndisturbed<T>(repetition: Repetition<T>): Promise<T> {
  for (let count = 1; ; count++) {
    const attempt = await repetition.measure();
    if (count >= repetition.attempts || !repetition.isDisturbed(attempt)) return attempt;
    repetition.discard(attempt);
  }
}
