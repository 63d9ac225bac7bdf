import { SKEW_MS_MAX } from "../world/process.ts";

/** How far any wall clock has been from true time. */
export class ClockErrors {
  readonly #jumps: { readonly byMs: number; readonly atMs: number }[] = [];

  jumped(byMs: number, atMs: number): void {
    this.#jumps.push({ byMs, atMs });
  }

  hasJumped(untilMs: number): boolean {
    return this.#jumps.some(({ atMs }) => atMs <= untilMs);
  }

  aheadMs(untilMs: number): number {
    return SKEW_MS_MAX + this.#jumps.reduce((max, { byMs, atMs }) => (atMs <= untilMs ? Math.max(max, byMs) : max), 0);
  }

  get behindMs(): number {
    return SKEW_MS_MAX - this.#jumps.reduce((min, { byMs }) => Math.min(min, byMs), 0);
  }
}
