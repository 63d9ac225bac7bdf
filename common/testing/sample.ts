/*
 * `make test` and `make test-changed` run a sample of the seeds or crash points of costly tests. All other targets run
 * every case, and `make test-integration` selects each test file that imports this module.
 */

/** One case in this many runs. It is prime, so that a sample does not hit the same step of each repeated operation. */
export const SAMPLE_STRIDE: number = process.env["TEST_SAMPLE"] === "1" ? 7 : 1;

/** How many of `count` seeds run. */
export const sampleCount = (count: number): number => Math.ceil(count / SAMPLE_STRIDE);

/** The cases that run, starting with the first. */
export const sampleOf = <T>(cases: readonly T[]): T[] => cases.filter((_, index) => index % SAMPLE_STRIDE === 0);
