/* Replaces `@jest/globals` outside a sandbox. Its exports belong to the test file that is running. */

export let afterAll: unknown;
export let afterEach: unknown;
export let beforeAll: unknown;
export let beforeEach: unknown;
export let describe: unknown;
export let expect: unknown;
export let it: unknown;
export let jest: unknown;
export let test: unknown;

export function setGlobals(globals: Readonly<Record<string, unknown>>): void {
  ({ afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, jest, test } = globals);
}
