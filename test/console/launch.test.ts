import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:net";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { isPortFree } from "#adapters/free-port.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { isAlive } from "../../cli/local/process-table.ts";
import { Site } from "../../cli/up/testing/site.ts";
import { ConsoleClient } from "../../console/server/testing/console-client.ts";
import { startCluster } from "../../package/start-cluster.ts";

const ADDRESS = /http:\/\/127\.0\.0\.1:\d+\/#token=[\w-]{43}(?=\n)/g;
/** Programs that only look like a controller and brokers, for tests in which the console reaches no broker. */
const FAKE_CLUSTER = { TIDEMARK_PROGRAMS: path.resolve("cli/up/testing") };

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

function newSite(env: Record<string, string> = {}): Site {
  const site = new Site(env);
  cleanups.push(() => site.dispose());
  return site;
}

/** Waits until the command has printed this many addresses, and returns the last one. */
async function addressOf(run: Run, count = 1): Promise<string> {
  const printed = (): string[] => `${run.out}${run.err}`.match(ADDRESS) ?? [];
  await until(() => printed().length >= count || run.process.exitCode !== null || run.err.includes("could not start"));
  expect({ addresses: printed().length, err: run.err }).toEqual({ addresses: count, err: run.err });
  return printed()[count - 1]!;
}

const portOf = (address: string): number => Number(new URL(address).port);
const consoleFile = (site: Site): string => path.join(site.folder, "run", "console.json");
const consolePid = (site: Site): number => JSON.parse(readFileSync(consoleFile(site), "utf8")).pid;
const createTopic = (client: ConsoleClient) =>
  client.call("topics.create", { name: "orders", partitions: null, replicationFactor: null, configs: {} });

test("up serves the console of a secure cluster as its admin user, and keeps the token out of every file", async () => {
  const site = newSite();
  const up = site.up("--brokers", "1", "--secure", "--console", "--schema-registry", "http://127.0.0.1:1");
  const address = await addressOf(up);
  expect(up.out).toMatch(/^ready in [^\n]*\n$/);
  expect(up.err).toContain(`console ${address}\n`);
  const client = new ConsoleClient(address);
  const script = /src="(.*?)"/.exec(String((await client.request("")).body))?.[1] ?? "missing";
  expect((await client.request(script)).headers["content-type"]).toContain("text/javascript");
  const session = { principal: "User:admin", hasRegistry: true, commandOptions: ["--data", site.folder] };
  expect((await client.open()).body).toMatchObject({ session });
  expect((await createTopic(client)).status).toBe(200);
  expect((await new ConsoleClient(address).open()).body).toMatchObject({
    command: `tidemark console --new-address --data ${site.folder}`,
  });

  const renewed = await site.run(["console", "--new-address", "--data", site.folder]).told();
  expect((await new ConsoleClient(renewed.out.trim()).open()).status).toBe(200);
  expect(statSync(consoleFile(site)).mode & 0o777).toBe(0o600);
  const files = ["logs", "run"].flatMap((part) =>
    readdirSync(path.join(site.folder, part)).map((name) => readFileSync(path.join(site.folder, part, name), "utf8")),
  );
  expect(files.join()).toContain("session started");
  for (const printed of [address, renewed.out.trim()]) expect(files.join()).not.toContain(printed.slice(-43));

  const pid = consolePid(site);
  expect([await site.stop(up), isAlive(pid)]).toEqual([0, false]);
  expect(await site.run(["console", "--new-address", "--data", site.folder]).told()).toMatchObject({
    code: 1,
    err: expect.stringContaining(`no console is running for ${site.folder}`),
  });
});

test("the console of up keeps its port while that is free, is restarted, and exits when up is killed", async () => {
  const site = newSite(FAKE_CLUSTER);
  const first = site.up("--brokers", "1", "--console");
  const port = portOf(await addressOf(first));
  process.kill(consolePid(site), "SIGKILL");
  expect(portOf(await addressOf(first, 2))).toBe(port);
  expect(first.err).toContain("warning: the console was killed by SIGKILL; restarting it");
  const pid = consolePid(site);
  site.clusterFile();
  first.process.kill("SIGKILL");
  // A process is a zombie once its main thread has exited, but its sockets stay open until its last thread has.
  await until(async () => !isAlive(pid) && (await isPortFree("127.0.0.1", port)));

  const squatter = createServer().listen(port, "127.0.0.1");
  await once(squatter, "listening");
  const second = site.up("--console");
  const moved = portOf(await addressOf(second));
  squatter.close();
  expect(moved).not.toBe(port);
  await site.stop(second);
  expect(portOf(await addressOf(site.up("--console")))).toBe(moved);
});

test("up starts no console without a terminal, and outlives one that cannot start", async () => {
  const site = newSite(FAKE_CLUSTER);
  const plain = site.up("--brokers", "1", "--schema-registry", "http://127.0.0.1:1");
  await plain.ready();
  expect(plain.err).toContain("--schema-registry has no effect without the console");
  await site.stop(plain);
  expect(readdirSync(path.join(site.folder, "logs"))).not.toContain("console.log");

  mkdirSync(path.join(site.folder, "run", "console-port"));
  const failing = site.up("--console");
  await failing.says("warning: the console could not start: ");
  expect(isAlive(site.pidOf(0))).toBe(true);
  expect(await site.stop(failing)).toBe(0);
});

test("startCluster and the console command serve consoles for the same cluster", async () => {
  const cluster = await startCluster({ console: true });
  cleanups.push(() => cluster.stop());
  const session = { principal: "User:ANONYMOUS", bootstrap: cluster.bootstrap };
  expect((await new ConsoleClient(cluster.console!).open()).body).toMatchObject({ session });

  const state = newSite().folder;
  const site = newSite({ XDG_STATE_HOME: state });
  const run = site.run(["console", "--bootstrap", cluster.bootstrap, "--port", "0", "--read-only"]);
  const address = await addressOf(run);
  const port = String(portOf(address));
  const client = new ConsoleClient((await site.run(["console", "--new-address", "--port", port]).told()).out.trim());
  expect((await client.open()).body).toMatchObject({
    session: { ...session, isReadOnly: true, commandOptions: ["--bootstrap", cluster.bootstrap] },
  });
  expect((await createTopic(client)).body).toMatchObject({ kind: "read-only" });
  expect(await site.run(["console", "--bootstrap", cluster.bootstrap, "--port", port]).told()).toMatchObject({
    code: 1,
    err: expect.stringContaining(`console port 127.0.0.1:${port} is in use`),
  });
  expect([await site.stop(run), run.out, readdirSync(path.join(state, "tidemark"))]).toEqual([0, `${address}\n`, []]);

  await cluster.stop();
  expect(await isPortFree("127.0.0.1", portOf(cluster.console!))).toBe(true);
  expect(await site.run(["console", "--bootstrap", cluster.bootstrap]).told()).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("is the cluster running?"),
  });
});
