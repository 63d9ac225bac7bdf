import { beforeEach, expect, test } from "@jest/globals";
import type { Resources } from "../../operator/resources/read.ts";
import type { Identity } from "../local/cluster-file.ts";
import { LocalListeners } from "./local-listeners.ts";

/** Below the range in which other tests look for free ports. */
const [OLD, NEW] = [11_310, 11_320];

let identity: Identity | null;
let warnings: string[];

beforeEach(() => {
  identity = null;
  warnings = [];
});

/** Plans the next start on one data directory, and returns its bootstrap address. */
async function start(given: { file?: number; port?: number; host?: string; isRunning?: true }): Promise<string> {
  const { file, port = null, host, isRunning } = given;
  const resources = file === undefined ? null : ({ cluster: { spec: { listeners: [{ port: file }] } } } as Resources);
  const advertisedListeners = host === undefined ? undefined : [{ name: "A", host, port: 40_000 }];
  const unset = { httpPort: null, hasSchemaRegistry: false, consolePort: null, isContainer: false };
  const listeners = new LocalListeners(
    { folder: "data", resources, port, listeners: { bind: "127.0.0.1", advertisedListeners }, ...unset },
    (line) => warnings.push(line),
  );
  const planned = await listeners.plan(identity, { brokers: 1, adoptable: new Set(isRunning ? [-1, 0] : []) });
  identity = { clusterId: "id", name: "local", ...planned };
  return listeners.bootstrap(planned.ports);
}

test("an edited port in the file takes effect, also after a start without the file", async () => {
  await start({ file: OLD });
  expect(await start({})).toBe(`127.0.0.1:${OLD}`);
  expect(await start({ file: NEW })).toBe(`127.0.0.1:${NEW}`);
  expect(warnings).toEqual([]);
});

test("an earlier --port still overrides an unchanged file, with a warning", async () => {
  await start({ file: OLD, port: NEW });
  expect(await start({ file: OLD })).toBe(`127.0.0.1:${NEW}`);
  expect(warnings).toEqual([expect.stringContaining(`add --port ${OLD}`)]);
});

test("the loopback listener yields its port to a configured listener, and gets it back", async () => {
  await start({ port: OLD });
  expect(await start({ host: "kafka" })).toBe("kafka:40000");
  expect(identity?.ports.kafka).not.toContain(OLD);
  expect(await start({})).toBe(`127.0.0.1:${OLD}`);
});

test("running processes are adopted only with their own listeners", async () => {
  await start({ file: OLD });
  await expect(start({ file: NEW, isRunning: true })).rejects.toThrow("before you change its listeners");
  await start({ host: "kafka" });
  expect(await start({ host: "kafka", isRunning: true })).toBe("kafka:40000");
  await expect(start({ host: "other", isRunning: true })).rejects.toThrow("before you change its listeners");
  await expect(start({ isRunning: true })).rejects.toThrow("before you change its listeners");
});
