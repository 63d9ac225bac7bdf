import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { DEFAULT_BALANCING } from "#contract/balancing.ts";
import { IDENTITY_FILE, type Identity, readIdentity } from "../../../cli/local/cluster-file.ts";
import { LocalSettings } from "../../../cli/up/local-settings.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { fixtureOf, type Writer } from "./fixtures.ts";

const CONFIG = { "log.retention.ms": "-1", "log.flush.interval.messages": "1" };

let site: Site;
beforeEach(() => {
  site = new Site();
});
afterEach(() => site.dispose());

test.each<[Writer, object]>([
  ["the first version of its format", { ...CONFIG, "http.records.enable": "false" }],
  // In `run/`, `records: false` looks like the effect of `--schemas`, which is not remembered.
  ["69ca4b0f", CONFIG],
])("a start without a Cluster keeps the settings that %s stored", (writer, config) => {
  const { folder } = site;
  const files = JSON.parse(readFileSync(fixtureOf(writer, "local-settings.json"), "utf8")) as Record<string, string>;
  mkdirSync(path.join(folder, "run"));
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(folder, name), text);
  const options = { folder, resources: null, config: {}, httpConfig: {}, isContainer: false };
  const settings = new LocalSettings(options, () => {});
  settings.plan(readIdentity(path.join(folder, IDENTITY_FILE)) as Identity);
  expect(settings.config).toEqual(config);
  expect(settings.balancing).toEqual({ ...DEFAULT_BALANCING, excludedTopics: ["ledger"] });
  expect(settings.isHttpSecure).toBe(true);
});
