/**
 * The integration tests, as path prefixes: tests that start real clusters, build the image or the package, or take
 * more than 20 s. `make test` runs all other test files.
 */
export const INTEGRATION: readonly string[] = [
  "broker/storage/compaction/compaction-crash.test.ts",
  "broker/storage/compaction/compaction.test.ts",
  "broker/storage/compaction/transactions.test.ts",
  "tools/image/",
  "cli/up/up.test.ts",
  "operator/chart-test.test.ts",
  "package/",
  "test/compat/stored/",
  "test/console/",
  "test/convergence/",
  "test/e2e/",
  "test/explorer/",
  "test/golden/",
  "test/object-store/",
  "test/simulation/simulation.test.ts",
];

/**
 * The integration tests that `S=core` omits, so that `make ci` also finishes on a slow machine. They check the
 * explorer's plants, and commands in the docs.
 */
export const NIGHTLY_ONLY: readonly string[] = [
  "test/e2e/backup-guide.test.ts",
  "test/e2e/recipes.test.ts",
  "test/explorer/plants.test.ts",
];

/** `file` is relative to the repository's root. */
export const isIntegrationTest = (file: string): boolean => INTEGRATION.some((prefix) => file.startsWith(prefix));
