import { expect, test } from "@jest/globals";
import { validateStaticConfig } from "#contract/config-validation.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { ACCEPTED_CONFIG_ANNOTATION } from "../../specs/naming.ts";
import { clusterObject, World } from "../testing/world.ts";
import { acceptConfig } from "./cluster-config.ts";

const withRule = (rule: string): Partial<ClusterSpec> => ({
  listeners: [{ port: 9092, tls: {}, authentication: { certificates: { mappingRules: [rule] } } }],
});

test("a mapping rule that brokers cannot use restarts no broker, and a condition names it", async () => {
  const world = new World();
  await world.start(withRule("DEFAULT"));
  const restarts = (): number => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;
  world.edit(withRule("RULE:(?x)CN=(.*)/$1/"));
  await world.pass();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "InvalidAuthentication" });
  expect(world.condition("Reconciled")?.message).toContain("mappingRules[0]: the flag (?x) is not supported");
  expect([restarts(), world.condition("Ready")?.status]).toEqual([0, "True"]);
  world.edit(withRule("RULE:(?i)cn=(.*)/$1/"));
  await world.pass(15_000);
  expect([restarts(), world.condition("Reconciled")?.status]).toEqual([3, "True"]);
});

test("a broker may listen on a port below 1024", async () => {
  const world = new World();
  await world.start({ listeners: [{ port: 443 }] });
  const securityContext = { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "443" }] };
  expect(world.kubernetes.see("StatefulSet", "shop-broker")).toMatchObject({
    spec: { template: { spec: { securityContext } } },
  });
});

const [SESSION, SESSION_MIN, SESSION_MAX] = ["", "min.", "max."].map(
  (limit) => `group.consumer.${limit}session.timeout.ms`,
) as [string, string, string];

function accepted(config: Record<string, string>, before: Record<string, string> = {}) {
  const annotations = { [ACCEPTED_CONFIG_ANNOTATION]: JSON.stringify(before) };
  const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "shop", annotations } };
  return acceptConfig(clusterObject({ config }) as ClusterResource, configMap);
}

test("keys that are valid one by one and contradict each other do not reach a broker together", () => {
  const { config, problems } = accepted({ [SESSION]: "55000", [SESSION_MAX]: "50000" });
  expect([validateStaticConfig(config), problems.length]).toEqual([null, 1]);
});

test("keys that are valid only together are accepted, also beside an invalid key", () => {
  const raised = { [SESSION_MIN]: "80000", [SESSION]: "90000", [SESSION_MAX]: "120000" };
  expect(accepted(raised)).toEqual({ config: raised, problems: [] });
  expect(accepted({ ...raised, "num.partitions": "0" })).toEqual({ config: raised, problems: [expect.any(String)] });
});

test("a limit that another key depends on is kept when it is removed alone", () => {
  const before = { [SESSION]: "90000", [SESSION_MAX]: "120000" };
  expect(accepted({ [SESSION]: "90000" }, before)).toEqual({ config: before, problems: [expect.any(String)] });
});

test("keys without effect are reported, and change neither the brokers' configuration nor their pods", async () => {
  const world = new World();
  await world.start({});
  const before = world.kubernetes.writes.length;
  world.edit({ config: { "num.io.threads": "8", "delete.topic.enable": "true" } });
  await world.pass();
  expect(world.condition("ConfigApplied")).toMatchObject({ status: "True", reason: "AppliedWithIgnoredKeys" });
  expect(world.condition("ConfigApplied")?.message).toContain("delete.topic.enable, num.io.threads.");
  expect(world.kubernetes.writes.slice(before).filter((one) => /ConfigMap|StatefulSet|Pod /.test(one))).toEqual([]);
});
