import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "@jest/globals";
import { CONSOLE_SETTINGS_VARIABLE, type ConsoleSettings } from "#contract/console-settings.ts";

/** Without a sampler and a session, the console connects to no broker. */
const SETTINGS: ConsoleSettings = {
  cluster: { namespace: "apps", name: "shop" },
  bootstrap: "broker.invalid:9092",
  hasBrokerTls: false,
  login: { passwordMechanism: null, acceptsToken: true, usernameClaim: "sub", hasSampler: false },
  isReadOnly: false,
  port: 0,
  hasTls: false,
  hosts: [],
  basePath: "/",
  idleTimeoutMs: 60_000,
  registryUrl: null,
};

test("the pod starts without brokers, and exits with 0 on SIGTERM", async () => {
  const pod = spawn(process.execPath, [path.join(import.meta.dirname, "../pod-main.ts")], {
    env: { [CONSOLE_SETTINGS_VARIABLE]: JSON.stringify(SETTINGS) },
    stdio: ["ignore", "pipe", "ignore"],
  });
  const exit = once(pod, "exit");
  const messages: string[] = [];
  for await (const line of createInterface(pod.stdout)) {
    messages.push((JSON.parse(line) as { message: string }).message);
    if (messages.length === 1) pod.kill("SIGTERM");
  }
  expect([messages, await exit]).toEqual([
    ["console started", "console stopping"],
    [0, null],
  ]);
});
