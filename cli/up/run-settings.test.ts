import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import type { ConfigMap } from "#contract/config-values.ts";
import { controllerConfigOf } from "#contract/size-defaults.ts";
import { clusterConfig } from "./cluster-config.ts";
import { optionsFileOf } from "./options-files.ts";
import { settingsInOptionsFiles } from "./run-settings.ts";

const UNLIMITED = { "log.retention.ms": "-1" };
const ports = { controller: 1, kafka: [2, 3, 4], http: [], api: [] };

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-"));
  mkdirSync(path.join(directory, "run"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const write = (id: number, config: ConfigMap, clusterId = "abc"): void =>
  writeFileSync(optionsFileOf(directory, id), JSON.stringify({ clusterId, config }));

function writeAll(own: ConfigMap, { brokers = 3, isForTests = false } = {}): void {
  const config = clusterConfig(own, { brokers, isForTests });
  write(-1, controllerConfigOf(config, { own }));
  for (const id of ports.kafka.keys()) write(id, config);
}

const derived = ({ isContainer = false, variables = {} } = {}): ConfigMap | undefined =>
  settingsInOptionsFiles(directory, { clusterId: "abc", name: "shop", ports }, { isContainer, variables })?.config;

test.each<ConfigMap>([
  {},
  UNLIMITED,
  { "default.replication.factor": "1" },
  { "default.replication.factor": "2", "min.insync.replicas": "2" },
  { "min.insync.replicas": "3", "group.initial.rebalance.delay.ms": "0" },
])("the config %j is derived without defaults, also from the brokers' files alone", (own) => {
  writeAll(own);
  expect(derived()).toEqual(own);
  rmSync(optionsFileOf(directory, -1));
  expect(derived()).toEqual(own);
});

test("the defaults of a scale-down that did not complete are not taken for settings", () => {
  writeAll(UNLIMITED, { brokers: 1 });
  expect(derived()).toEqual(UNLIMITED);
});

test("a container's default and its variables are not taken for the Cluster's settings", () => {
  const variables = { "num.partitions": "3" };
  writeAll({ ...UNLIMITED, ...variables }, { isForTests: true });
  expect(derived({ isContainer: true, variables })).toEqual(UNLIMITED);
});

test("files that contradict each other give no settings", () => {
  writeAll(UNLIMITED);
  write(-1, clusterConfig({ "log.retention.ms": "1" }, { brokers: 3, isForTests: false }));
  expect(derived()).toBeUndefined();
});

test("the files of another cluster give no settings", () => {
  write(-1, UNLIMITED, "other");
  expect(derived()).toBeUndefined();
});
