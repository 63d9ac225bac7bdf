import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import type { ConfigMap } from "#contract/config-values.ts";
import { API_VERSION } from "../../operator/resources/fields.ts";
import { type Identity, readIdentity, writeIdentity } from "../local/cluster-file.ts";
import { Site } from "./testing/site.ts";

const UNLIMITED = { "log.retention.ms": "-1" };

let site: Site;
beforeEach(() => {
  site = new Site({ TIDEMARK_PROGRAMS: path.resolve("cli/up/testing") });
});
afterEach(() => site.dispose());

const at = (name: string): string => path.join(site.folder, name);
const optionsOf = (name: string): { config: ConfigMap; api?: object; moves?: object } =>
  JSON.parse(readFileSync(at(`run/${name}.json`), "utf8"));

function fileWith(spec: object): string[] {
  const cluster = { apiVersion: API_VERSION, kind: "Cluster", metadata: { name: "shop" } };
  writeFileSync(at("cluster.yaml"), JSON.stringify({ ...cluster, spec: { replicas: 1, ...spec } }));
  return ["-f", at("cluster.yaml")];
}

/** Starts and stops the cluster, and returns the config of its first broker. */
async function configAfter(...args: string[]): Promise<ConfigMap> {
  const run = site.up(...args);
  await run.ready();
  await site.stop(run);
  return optionsOf("broker-0").config;
}

async function errorOf(...args: string[]): Promise<string> {
  const run = site.up(...args);
  expect(await run.exit()).toBe(1);
  return run.err;
}

/** Leaves the identity as every start of 0.7.0 does. */
function removeSettings(): void {
  const { settings: _removed, ...others } = readIdentity(at("identity.json")) as Identity;
  writeIdentity(at("identity.json"), others);
}

describe("a start without a Cluster", () => {
  test("keeps the last Cluster's config, until a Cluster omits it", async () => {
    const first = await configAfter(...fileWith({ config: UNLIMITED }));
    rmSync(at("run"), { recursive: true });
    expect(await configAfter()).toEqual({ ...first, ...UNLIMITED });
    await configAfter(...fileWith({}));
    expect(await configAfter()).not.toHaveProperty(["log.retention.ms"]);
  });

  test("does not serve records over HTTP if the last Cluster did not", async () => {
    await configAfter(...fileWith({ http: { records: false } }), "--http-port", "0");
    expect(await configAfter("--http-port", "0")).toMatchObject({ "http.records.enable": "false" });
  });

  test("ignores a Cluster that was rejected", async () => {
    await configAfter(...fileWith({ config: UNLIMITED }));
    const tooWide = fileWith({ replicas: 3, config: { "default.replication.factor": 3 } });
    expect(await errorOf(...tooWide, "--brokers", "1")).toContain("exceeds the 1 brokers");
    expect(await configAfter()).toMatchObject(UNLIMITED);
  });

  test("keeps the settings of balancing that were edited while the cluster ran", async () => {
    const run = site.up(...fileWith({}));
    await run.ready();
    fileWith({ balancing: { excludedTopics: ["ledger"] } });
    await run.says("applied the settings of healing and balancing");
    await site.stop(run);
    await configAfter();
    expect(optionsOf("controller").moves).toMatchObject({ balancing: { excludedTopics: ["ledger"] } });
  });
});

describe("without settings in identity.json, a start without a Cluster", () => {
  test("takes the config from run/, but no default of the previous size and no HTTP route", async () => {
    await configAfter(...fileWith({ config: UNLIMITED }), "--schemas", "--http-port", "0");
    removeSettings();
    const config = await configAfter("--brokers", "3");
    expect(config).toMatchObject({ ...UNLIMITED, "default.replication.factor": "3", "min.insync.replicas": "2" });
    expect(config).not.toHaveProperty(["schema.registry.enable"]);
  });

  test.each(["broker-0/ledger-0/00000000000000000000.log", "broker-0/write-ahead-log.1"])(
    "is rejected once if run/ is unreadable and %s has data",
    async (file) => {
      const cluster = fileWith({ config: UNLIMITED });
      await configAfter(...cluster);
      removeSettings();
      for (const name of ["controller", "broker-0"]) writeFileSync(at(`run/${name}.json`), "");
      mkdirSync(path.dirname(at(file)), { recursive: true });
      writeFileSync(at(file), "record");
      expect(await errorOf()).toMatch(
        /^tidemark: .* has records but no readable settings.* once with its Cluster in -f.*\n$/,
      );
      await configAfter(...cluster);
      expect(await configAfter()).toMatchObject(UNLIMITED);
    },
  );

  test("uses the defaults if run/ is missing and there are no records", async () => {
    await configAfter(...fileWith({ config: UNLIMITED }));
    removeSettings();
    rmSync(at("run"), { recursive: true });
    expect(await configAfter()).not.toHaveProperty(["log.retention.ms"]);
  });
});
