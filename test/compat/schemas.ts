import { deepStrictEqual } from "node:assert";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { releasedCheckout } from "#testing/checkout.ts";
import { Run, type RunOptions } from "#testing/tidemark.ts";

/* Part of `make compat-roll`: schemas survive a rollback to 0.3.0, which has no schema registry. */

const LAST_WITHOUT_REGISTRY = "89f553c";
const START_MS_MAX = 120_000;
const directory = mkdtempSync(path.join(tmpdir(), "tidemark-schemas-"));

/** Runs a cluster on the data directory for the duration of `use`. */
async function withCluster<Result>(args: string[], use: () => Promise<Result>, options?: RunOptions): Promise<Result> {
  const up = new Run(["up", "--data", directory, "--port", "0", ...args], options);
  try {
    await up.ready(START_MS_MAX);
    return await use();
  } finally {
    up.process.kill("SIGTERM");
    await up.exit();
  }
}

async function request(route: string, schema?: string): Promise<unknown> {
  const file = JSON.parse(readFileSync(path.join(directory, "cluster.json"), "utf8")) as { schemaRegistry: string };
  const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ schema }) };
  const response = await fetch(file.schemaRegistry + route, schema === undefined ? {} : post);
  if (!response.ok) throw new Error(`${route}: ${await response.text()}`);
  return response.json();
}

const register = async (schema: string): Promise<number> =>
  ((await request("/subjects/orders-value/versions", schema)) as { id: number }).id;

try {
  const released = releasedCheckout(LAST_WITHOUT_REGISTRY);
  const command = { file: path.join(released, "node_modules/.bin/node"), args: [path.join(released, "cli/main.ts")] };
  const before = await withCluster(["--schemas", "--brokers", "1"], async () => {
    deepStrictEqual([await register('"int"'), await register('"long"')], [1, 2]);
    return request("/schemas");
  });
  await withCluster([], async () => {}, { command, cwd: released });
  await withCluster(["--schemas"], async () => {
    deepStrictEqual([await request("/schemas"), await register('"double"')], [before, 3]);
  });
  process.stdout.write("schemas: a rollback to 0.3.0 and an upgrade keep the schemas and the next id\n");
} finally {
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
