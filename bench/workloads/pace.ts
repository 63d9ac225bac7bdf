import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";

/** Runs several at a time for `windowMs`; how many there were a second. */
export async function rateOf(windowMs: number, lanes: number, work: () => Promise<unknown>): Promise<number> {
  const startMs = nowMs();
  let count = 0;
  const lane = async (): Promise<void> => {
    for (; nowMs() - startMs < windowMs; count++) await work();
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return (count * 1000) / (nowMs() - startMs);
}

export interface Pace {
  /** Calls a second. */
  readonly rate: number;
  readonly windowMs: number;
}

/** Calls `work` at a steady rate, whatever became of the calls before. Resolves to all results. */
export async function steadily<T>({ rate, windowMs }: Pace, work: (index: number) => Promise<T>): Promise<T[]> {
  const begun: Promise<T>[] = [];
  for (const startMs = nowMs(); nowMs() - startMs < windowMs; await sleep(1)) {
    const due = ((nowMs() - startMs) * rate) / 1000;
    while (begun.length < due) begun.push(work(begun.length));
  }
  return await Promise.all(begun);
}
