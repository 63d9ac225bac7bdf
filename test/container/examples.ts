/* Runs the examples as their users do. Dependencies are installed in copies, outside the checkout. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { IMAGE, onHost, READY, ROOT, type Scenario, whenHealthy, words } from "./containers.ts";
import { logLine, logsOf, outputOf } from "../../bench/systems/podman.ts";

const DOWNLOAD_TIMEOUT_MS = 600_000;

export const compose: Scenario = {
  title: "in examples/compose, a service consumes a record from the host, and the record survives `down` and `up`",
  async run() {
    const options = { cwd: path.join(ROOT, "examples/compose"), env: { TIDEMARK_IMAGE: IMAGE } };
    const podmanCompose = (command: string): Promise<string> => outputOf(words(`podman-compose ${command}`), options);
    await podmanCompose("up -d");
    await whenHealthy("compose_kafka_1");
    await logLine("compose_kafka_1", /:9080\/#token=/);
    await onHost("produce orders --partition 2 --bootstrap localhost:9092", { input: "first order\n" });
    await until("the consumer", async () => (await logsOf("compose_consumer_1")).includes("first order"));
    await podmanCompose("down");
    await podmanCompose("up -d kafka");
    await logLine("compose_kafka_1", READY);
    assert.equal(await onHost("consume orders --bootstrap localhost:9092"), "first order");
    await podmanCompose("down");
  },
};

function testcontainers(language: string, steps: { install: string; test: string; passed: RegExp }): Scenario {
  const PATH = [path.dirname(process.execPath), process.env["PATH"]].join(path.delimiter);
  return {
    title: `the test of examples/testcontainers/${language} passes`,
    async prepare(directory) {
      const cwd = path.join(directory, language);
      cpSync(path.join(ROOT, "examples/testcontainers", language), cwd, { recursive: true });
      await outputOf(words(steps.install), { cwd, env: { PATH }, timeoutMs: DOWNLOAD_TIMEOUT_MS });
    },
    async run(directory) {
      const socket = path.join(directory, `${language}.sock`);
      const service = spawn("podman", ["system", "service", "--time", "0", `unix://${socket}`], { stdio: "ignore" });
      const env = {
        PATH,
        TIDEMARK_IMAGE: IMAGE,
        DOCKER_HOST: `unix://${socket}`,
        TESTCONTAINERS_HOST_OVERRIDE: "localhost",
        // The reaper and the startup checks would pull images.
        TESTCONTAINERS_RYUK_DISABLED: "true",
        TESTCONTAINERS_CHECKS_DISABLE: "true",
      };
      try {
        await until("Podman's socket", async () => existsSync(socket));
        assert.match(await outputOf(words(steps.test), { cwd: path.join(directory, language), env }), steps.passed);
      } finally {
        service.kill();
      }
    },
  };
}

export const node = testcontainers("node", {
  install: "npm install --ignore-scripts --no-audit",
  test: "npm test",
  passed: /pass 1$/m,
});

export const java = testcontainers("java", {
  // Maven downloads its JUnit runner only for a test run. No test has this tag.
  install: "mvn -B -q test -Dgroups=download",
  test: "mvn -B --offline test",
  passed: /Tests run: 1, Failures: 0, Errors: 0, Skipped: 0/,
});
