import { appendFileSync } from "node:fs";
import { openFilesOf, residentBytes } from "../harness/measurement/machine.ts";
import type { Member } from "./member.ts";

export interface Sample {
  readonly residentBytes: number;
  readonly descriptors: number;
}

const SAMPLE_MS = 2000;
const MEGABYTE = 1e6;
/** Allowed growth: a share of the earlier value, and a constant for the steps in which heaps and pools grow. */
const GROWTH_MAX = { share: 0.1, residentBytes: 8 * MEGABYTE, descriptors: 8 };

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;

/**
 * Judges the samples of one process. The first quarter is warm-up. The last quarter is compared with the second, by
 * medians, because faults cause peaks.
 */
export function trendOf(samples: readonly Sample[]): { text: string; isFlat: boolean } {
  const quarters = (field: keyof Sample): number[] =>
    [0, 1, 2, 3].map((quarter) => {
      const part = samples.slice((quarter * samples.length) >> 2, ((quarter + 1) * samples.length) >> 2);
      return median(part.map((sample) => sample[field]));
    });
  const isFlat = (["residentBytes", "descriptors"] as const).every((field) => {
    const [, second = 0, , last = 0] = quarters(field);
    return last <= second * (1 + GROWTH_MAX.share) + GROWTH_MAX[field];
  });
  const megabytes = quarters("residentBytes").map((bytes) => Math.round(bytes / MEGABYTE));
  return { text: `${megabytes.join(", ")} MB; ${quarters("descriptors").join(", ")} file descriptors`, isFlat };
}

/** Samples the memory and file descriptors of each member, and keeps the samples of its longest-lived process. */
export class ResourceWatch {
  readonly #current = new Map<Member, { pid: number; samples: Sample[] }>();
  readonly #longest = new Map<Member, Sample[]>();
  readonly #file: string;
  readonly #timer: NodeJS.Timeout;

  /** @param file  gets every sample as a line of CSV. */
  constructor(members: readonly Member[], file: string) {
    this.#file = file;
    appendFileSync(file, "time,process,pid,resident bytes,file descriptors\n");
    this.#timer = setInterval(() => members.forEach((member) => this.#sample(member)), SAMPLE_MS);
  }

  #sample(member: Member): void {
    const { pid } = member;
    if (pid === null) return;
    let sample: Sample;
    try {
      sample = { residentBytes: residentBytes(pid), descriptors: openFilesOf(pid) };
    } catch {
      // The process has just exited.
      return;
    }
    if (this.#current.get(member)?.pid !== pid) this.#current.set(member, { pid, samples: [] });
    const { samples } = this.#current.get(member)!;
    samples.push(sample);
    if (samples.length > (this.#longest.get(member)?.length ?? 0)) this.#longest.set(member, samples);
    const fields = [new Date().toISOString(), member.options.name, pid, sample.residentBytes, sample.descriptors];
    appendFileSync(this.#file, `${fields.join(",")}\n`);
  }

  /** Returns a line for each member, and a failure for each of `judged` that is not flat. */
  finish(judged: readonly Member[]): { lines: string[]; failures: string[] } {
    clearInterval(this.#timer);
    const [lines, failures]: [string[], string[]] = [[], []];
    for (const [member, samples] of this.#longest) {
      const { name } = member.options;
      const { text, isFlat } = trendOf(samples);
      const verdict = judged.includes(member) ? `: ${isFlat ? "flat" : "GROWING"}` : "";
      lines.push(
        `${name}, by quarters of its longest life (${(samples.length * SAMPLE_MS) / 1000} s): ${text}${verdict}`,
      );
      if (judged.includes(member) && !isFlat) failures.push(`the memory or file descriptors of ${name} grow`);
    }
    return { lines, failures };
  }
}
