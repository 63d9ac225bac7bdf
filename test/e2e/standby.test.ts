import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { LiveSite, linesOf } from "../harness/live-site.ts";

/* The steps of docs/how-to/standby.md. The tests build on each other. */

jest.setTimeout(180_000);

const [primary, standby] = [new LiveSite(), new LiveSite()];
const start = (site: LiveSite) => site.started("--brokers", "1", "--http-port", "0", "--schemas");
const schemaOf = (...names: string[]) =>
  JSON.stringify({ type: "record", name: "Order", fields: names.map((name) => ({ name, type: "int", default: 0 })) });
const ids: number[] = [];
let primaryRun: Run;

const succeeds = (site: LiveSite, ...args: string[]): Promise<string> => site.command(args);

function registry(site: LiveSite, route: string, body?: object): Promise<{ id: number; schema: string }> {
  const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  return until(`${route} succeeds`, async () => {
    const response = await fetch(`${site.clusterFile().schemaRegistry}${route}`, post);
    return response.ok && ((await response.json()) as { id: number; schema: string });
  });
}

async function register(site: LiveSite, ...fields: string[]): Promise<void> {
  ids.push((await registry(site, "/subjects/orders-value/versions", { schema: schemaOf(...fields) })).id);
}

function from(source: LiveSite): string[] {
  const { bootstrap, schemaRegistry } = source.clusterFile();
  return ["--from", bootstrap, "--from-registry", schemaRegistry!];
}

/** Starts a mirror, and waits until everything is copied. */
async function mirror(source: LiveSite, target: LiveSite): Promise<Run> {
  const run = target.run(["mirror", "run", "--data", target.folder, ...from(source)]);
  await succeeds(target, "mirror", "verify", "--full", "--timeout", "80", ...from(source));
  return run;
}

/** The lines that the group has not read yet. */
async function unread(site: LiveSite): Promise<string[]> {
  const options = ["--group", "shop", "--until-end", "--format", "%k:%v\\n"];
  return (await succeeds(site, "consume", "orders", ...options)).split("\n").slice(0, -1);
}

async function clear(site: LiveSite): Promise<void> {
  await succeeds(site, "groups", "delete", "shop");
  await succeeds(site, "topics", "delete", "orders");
}

beforeAll(async () => {
  [primaryRun] = await Promise.all([start(primary), start(standby)]);
  await primary.json("topics", "create", "orders", "--partitions", "1");
  await register(primary, "a");
  await primary.produce("orders", linesOf(10));
  await unread(primary);
  await primary.produce("orders", linesOf(5, 10));
});

afterAll(() => Promise.all([primary.dispose(), standby.dispose()]));

test("after a failover, the standby accepts records and schemas, and a group continues at its offset", async () => {
  await standby.stop(await mirror(primary, standby));
  await primary.produce("orders", ["key:never copied"]);
  await primary.stop(primaryRun);

  await succeeds(standby, "mirror", "promote", "--all", "--force");
  await register(standby, "a", "b");
  await standby.produce("orders", linesOf(5, 15));
  expect(await unread(standby)).toEqual([...linesOf(5, 10), ...linesOf(5, 15)]);
  await standby.produce("orders", linesOf(5, 20));
});

test("verify reports the record that only the returned primary has", async () => {
  await start(primary);
  const { code, out } = await standby.told("mirror", "verify", ...from(primary));
  expect(code).toBe(3);
  expect(out).toMatch(/orders.*offsets? 15\b/s);
});

test("after a failback, the primary has the standby's records, schemas and group offsets", async () => {
  await clear(primary);
  const run = await mirror(standby, primary);
  await succeeds(primary, "mirror", "promote", "--all");
  await primary.stop(run);

  expect(await primary.consume("orders")).toEqual(await standby.consume("orders"));
  await primary.produce("orders", linesOf(5, 25));
  expect(await unread(primary)).toEqual([...linesOf(5, 20), ...linesOf(5, 25)]);
  expect((await registry(primary, `/schemas/ids/${ids[1]}`)).schema).toBe(schemaOf("a", "b"));
  await register(primary, "a", "b", "c");
  expect(new Set(ids).size).toBe(3);
});

test("the standby mirrors the primary again", async () => {
  await clear(standby);
  await primary.produce("orders", linesOf(5, 30));
  await mirror(primary, standby);
  expect(await unread(standby)).toEqual(linesOf(5, 30));
  expect((await registry(standby, `/schemas/ids/${ids[2]}`)).schema).toBe(schemaOf("a", "b", "c"));
});
