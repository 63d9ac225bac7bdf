/** Throws where `found` and `wanted` part. */
export function mustBe(what: string, found: readonly unknown[], wanted: readonly unknown[]): void {
  const at = wanted.findIndex((value, index) => value !== found[index]);
  if (at === -1 && found.length === wanted.length) return;
  const place = at === -1 ? wanted.length : at;
  throw new Error(
    `${what}: expected ${wanted.length} values, got ${found.length}; expected ${wanted[place]}, got ${found[place]}`,
  );
}
