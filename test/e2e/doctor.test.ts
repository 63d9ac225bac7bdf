import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { readBrokerFacts } from "../../cli/doctor/broker-facts.ts";
import { type Finding, Unknown } from "../../cli/doctor/check.ts";
import type { Report } from "../../cli/doctor/report.ts";
import { LiveSite } from "../harness/live-site.ts";

const [plain, prepared] = [new LiveSite(), new LiveSite()];
afterAll(() => Promise.all([plain.dispose(), prepared.dispose()]));

/** The result of each check. That of `disk` depends on the machine, so it only has to be known. */
async function resultsAt(site: LiveSite, ...args: string[]): Promise<Record<string, string>> {
  const { code, out, err } = await site.told("doctor", "--json", ...args);
  expect(err).toBe("");
  const { result, checks } = JSON.parse(out) as Report;
  expect(code).toBe({ passed: 0, failed: 3, incomplete: 4 }[result]);
  const results = Object.fromEntries(checks.map((check) => [check.name, check.result]));
  return { ...results, disk: results["disk"] === "notChecked" ? "notChecked" : "checked" };
}

async function syncingAt(site: LiveSite): Promise<readonly Finding[]> {
  const { checks } = JSON.parse((await site.told("doctor", "--json")).out) as Report;
  return checks.find(({ name }) => name === "syncing")!.findings;
}

test("a cluster that is not running is an error", async () => {
  const { code, out, err } = await plain.told("doctor");
  expect({ code, out }).toEqual({ code: 1, out: "" });
  expect(err).toMatch(/^tidemark: no cluster is running on [^\n]+\n$/);
});

test("a single broker gets findings, and no advice for Kubernetes", async () => {
  await plain.started("--brokers", "1");
  await plain.produce("orders", ["a:1"]);
  const { code, out } = await plain.told("doctor");
  expect(code).toBe(3);
  expect(out).toMatch(/^passed +health /);
  expect(out).toMatch(
    /\nFAILED +min-isr .*\n +One failed broker would take orders offline .*\n +Fix, step 1: Scale to 3 /,
  );
  expect(out).toMatch(/\npassed +syncing .*\nwarning +security .*\nFAILED +backup /s);
  expect(out).toContain(`tidemark up --data ${plain.folder} --secure`);
  expect(out).not.toMatch(/spec\.|kube|chart|operator|\bpod|\bnode|zone|not checked {2}/i);

  // The topic's setting overrides the cluster's, so both must go.
  await plain.told("configs", "set", "--topic", "orders", "flush.messages=10000");
  await plain.told("configs", "set", "--broker", "all", "log.flush.interval.messages=500");
  await until(async () => (await syncingAt(plain)).length === 2);
  expect(await syncingAt(plain)).toMatchObject([
    { severity: "failed", message: expect.stringContaining(" in orders: the topic sets flush.messages") },
    { severity: "failed", fix: expect.stringContaining("configs unset --broker all") },
  ]);
  // The printed command names the cluster itself.
  const [command] = (await syncingAt(plain))[0]!.steps[0]!.commands;
  expect(command).toBe(`tidemark configs set --topic orders flush.messages=1 --data ${plain.folder}`);
  await plain.told("configs", "set", "--topic", "orders", "flush.messages=1");
  await until(async () => (await syncingAt(plain)).length === 0);

  // An authorizer hides topics from the anonymous user of a listener without authentication.
  const reading = { deadline: new AbortController().signal, topicCount: 99, hasAuthorizer: true };
  expect((await readBrokerFacts({ data: plain.folder, isDataNamed: true }, reading)).topics).toBeInstanceOf(Unknown);
  await plain.dispose();
});

test("a secured cluster with a backup passes, but not for a user without ACLs, or without a broker", async () => {
  const store = path.join(prepared.folder, "store");
  await prepared.started("--brokers", "4", "--secure", "--store", store, "--backup", "--no-restart");
  await prepared.produce("orders", ["a:1"]);
  await until(async () => Boolean((await prepared.status()).backup?.progress?.window) && (await prepared.isWhole()));
  const results = await resultsAt(prepared);
  expect(Object.entries(results).filter(([, result]) => result !== "passed")).toEqual([["disk", "checked"]]);

  const [passwordFile, config] = [path.join(prepared.folder, "password"), path.join(prepared.folder, "guest")];
  writeFileSync(passwordFile, "guest-password");
  await prepared.told("users", "create", "guest", "--password-file", passwordFile);
  const login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="guest"';
  const settings = [
    "security.protocol=SASL_SSL",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=${login} password="guest-password";`,
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${path.join(prepared.folder, "tls/ca.crt")}`,
  ];
  writeFileSync(config, settings.join("\n"));
  const { out } = await prepared.told("doctor", "--command-config", config);
  expect(out).toMatch(/\nnot checked +min-isr .* may describe only 0 of /);
  expect(out).toMatch(/\nnot checked +disk /);

  prepared.killBroker(3);
  await until(async () => (await prepared.status()).brokers.some(({ isFenced }) => isFenced));
  expect(await resultsAt(prepared)).toMatchObject({ health: "failed" });
}, 120_000);
