import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { Site } from "../../cli/up/testing/site.ts";

let site: Site;
afterEach(() => site.dispose());

const inData = (name: string): string => path.join(site.folder, name);
const doctor = (...args: string[]) => site.run(["doctor", "--data", site.folder, ...args]);
const PROFILE = ["--cpu-profile", "0", "--cpu-profile-duration", "1s"];

/** One file of the archive, or all files. */
const extracted = (archive: string, file = ""): string =>
  execFileSync("tar", ["-xzOf", inData(archive), ...(file === "" ? [] : [`tidemark-bundle/${file}`])], {
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });

test("the bundle of a secure cluster has no record or secret, also after the cluster has stopped", async () => {
  site = new Site({ PLANTED: "MARKER-environment" });
  const up = site.up("--brokers", "1", "--secure");
  await up.ready();
  await site.command(["topics", "create", "orders"]);
  await site.command(["produce", "orders"], "MARKER-record\n");
  writeFileSync(inData("password"), "MARKER-password");
  await site.command(["users", "create", "alice", "--password-file", inData("password")]);
  const secrets = ["token", "admin-password"].map((name) => readFileSync(inData(name), "utf8").trim());
  const quoting = { level: "warn", timestamp: "t", message: `quoted ${secrets.join(" ")}` };
  appendFileSync(inData("logs/broker-0.log"), `MARKER-output\n${JSON.stringify(quoting)}\n`);
  // The SCRAM verifiers, as the broker stores them.
  const verifiers = readFileSync(inData("broker-0/metadata.json"), "utf8").match(/(?<=(?:Key|salt)":")[^"]{16,}/g);
  expect(verifiers).not.toBeNull();
  const privateKey = readFileSync(inData("tls/tls.key"), "utf8").split("\n")[1]!;
  const leaksIn = (archive: string): string[] =>
    ["MARKER", privateKey, ...secrets, ...verifiers!].filter((secret) => extracted(archive).includes(secret));

  const summary = JSON.parse(await doctor("--bundle", inData("up.tgz"), "--json", ...PROFILE).success());
  expect(summary.missing).toEqual([]);
  expect(statSync(inData("up.tgz")).mode & 0o777).toBe(0o600);
  expect(leaksIn("up.tgz")).toEqual([]);
  for (const file of ["status.json", "timeline.json"]) expect(extracted("up.tgz", file)).toContain("orders");
  expect(extracted("up.tgz", "metrics/broker-0.txt")).toContain("tidemark_has_controller 1");
  expect(extracted("up.tgz", "logs/broker-0.log")).toContain("quoted *** ***");
  expect(JSON.parse(extracted("up.tgz", "profiles/broker-0.cpuprofile")).nodes[0].callFrame.functionName).toBe(
    "(root)",
  );

  await site.stop(up);
  expect(await doctor("--bundle", inData("down.tgz")).success()).toMatch(
    /not collected: .*status\.json.*\n.*metrics\//,
  );
  expect(leaksIn("down.tgz")).toEqual([]);
  expect(extracted("down.tgz", "logs/broker-0.log")).toContain("stopping");
});

test("without an authorizer the token permits a profile, and ctrl-C leaves no file and stops the profile", async () => {
  site = new Site();
  await site.up("--brokers", "1").ready();
  const hasLogged = (message: string) => () => readFileSync(inData("logs/broker-0.log"), "utf8").includes(message);
  const interrupted = doctor("--bundle", inData("a.tgz"), "--cpu-profile", "0", "--cpu-profile-duration", "60s");
  await until(hasLogged("CPU profile started"));
  await until(() => interrupted.output.includes("stalls the broker"));
  interrupted.process.kill("SIGINT");
  await interrupted.exit();
  expect(existsSync(inData("a.tgz"))).toBe(false);
  await until(hasLogged("CPU profile stopped"));

  // The cluster would adopt another token in its own directory, so the command gets a second directory.
  const entries = readdirSync(site.folder).filter((name) => name !== "token");
  mkdirSync(inData("other"));
  for (const name of entries) symlinkSync(inData(name), inData(`other/${name}`));
  writeFileSync(inData("other/token"), "another");
  expect(await site.run(["doctor", "--data", inData("other"), "--bundle", inData("a.tgz"), ...PROFILE]).exit()).toBe(1);
  expect(extracted("a.tgz", "summary.json")).toContain("requires the cluster's internal token");
  const before = readFileSync(inData("a.tgz"));
  expect(await doctor("--bundle", inData("a.tgz")).exit()).toBe(1);
  expect(readFileSync(inData("a.tgz"))).toEqual(before);
});

test("a broker that dies during its profile is named as the cause", async () => {
  site = new Site();
  await site.up("--brokers", "1").ready();
  const command = doctor("--bundle", inData("a.tgz"), "--cpu-profile", "0", "--cpu-profile-duration", "60s");
  await until(() => readFileSync(inData("logs/broker-0.log"), "utf8").includes("CPU profile started"));
  site.signal(0, "SIGKILL");
  expect(await command.exit()).toBe(1);
  expect(extracted("a.tgz", "summary.json")).toContain("broker 0 did not respond");
});

test("a Cluster that is forbidden or unreachable is listed as missing, but a mistyped name is an error", async () => {
  site = new Site();
  const server = createServer(({ url = "" }, response) => {
    const status = url.endsWith("/typo") ? 404 : url.includes("/services?") ? 200 : 403;
    response.writeHead(status).end(JSON.stringify({ items: [], details: {}, message: "forbidden" }));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const cluster = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const kubeconfig = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { ...cluster, "insecure-skip-tls-verify": true } }],
    users: [{ name: "u", user: { token: "MARKER" } }],
  };
  mkdirSync(site.folder, { recursive: true });
  writeFileSync(inData("kubeconfig"), JSON.stringify(kubeconfig));
  const bundleOf = (name: string, file: string) =>
    site.run(["doctor", "--cluster", name, "--kubeconfig", inData("kubeconfig"), "--bundle", inData(file)]);
  try {
    expect([await bundleOf("typo", "typo.tgz").exit(), existsSync(inData("typo.tgz"))]).toEqual([1, false]);
    const forbidden = await bundleOf("events", "forbidden.tgz").success();
    expect(forbidden).toMatch(/not collected: checks\.json, resources\/clusters\.json, .*: forbidden\n/);
    expect(forbidden).toContain("not collected: logs/, metrics/:");
    expect(extracted("forbidden.tgz", "resources/services.json")).toBe("[]\n");
  } finally {
    server.close();
  }
  expect(await bundleOf("events", "down.tgz").success()).toMatch(/resources\/clusters\.json.* is unreachable/);
});
