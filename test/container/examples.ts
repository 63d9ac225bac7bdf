/* Runs the examples as their users do. Dependencies are installed in copies, outside the checkout. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { ENGINE, logLine, logsOf } from "../harness/docker/client.ts";
import { outputOf } from "../harness/docker/command.ts";
import { PREFIX } from "../harness/docker/harness.ts";
import { IMAGE, onHost, READY, type Scenario, whenHealthy, words } from "../harness/docker/containers.ts";
import { root } from "../harness/root.ts";

const DOWNLOAD_TIMEOUT_MS = 600_000;

export const compose: Scenario = {
  title: "in examples/compose, a service consumes a record from the host, and the record survives `down` and `up`",
  async run() {
    const options = { cwd: path.join(root, "examples/compose"), env: { TIDEMARK_IMAGE: IMAGE } };
    const [program, separator] = ENGINE === "podman" ? ["podman-compose", "_"] : ["docker compose", "-"];
    const run = (command: string): Promise<string> => outputOf(words(`${program} -p ${PREFIX} ${command}`), options);
    const containerOf = (service: string): string => [PREFIX, service, 1].join(separator);
    await run("up -d");
    await whenHealthy(containerOf("kafka"));
    await logLine(containerOf("kafka"), /:9080\/#token=/);
    await onHost("produce orders --partition 2 --bootstrap localhost:9092", { input: "first order\n" });
    await until("the consumer", async () => (await logsOf(containerOf("consumer"))).includes("first order"));
    await run("down");
    await run("up -d kafka");
    await logLine(containerOf("kafka"), READY);
    assert.equal(await onHost("consume orders --bootstrap localhost:9092"), "first order");
    await run("down");
  },
};

function testcontainers(language: string, steps: { install: string; test: string; passed: RegExp }): Scenario {
  const PATH = [path.dirname(process.execPath), process.env["PATH"]].join(path.delimiter);
  return {
    title: `the test of examples/testcontainers/${language} passes`,
    needsDevImage: true,
    async prepare(directory) {
      const cwd = path.join(directory, language);
      cpSync(path.join(root, "examples/testcontainers", language), cwd, { recursive: true });
      await outputOf(words(steps.install), { cwd, env: { PATH }, timeoutMs: DOWNLOAD_TIMEOUT_MS });
    },
    async run(directory) {
      const socket = path.join(directory, `${language}.sock`);
      // Testcontainers needs Docker's API, which Podman serves only on request.
      const args = ["system", "service", "--time", "0", `unix://${socket}`];
      const service = ENGINE === "podman" ? spawn("podman", args, { stdio: "ignore" }) : null;
      const env = {
        PATH,
        TIDEMARK_IMAGE: IMAGE,
        ...(service === null ? {} : { DOCKER_HOST: `unix://${socket}` }),
        TESTCONTAINERS_HOST_OVERRIDE: "localhost",
        // The reaper and the startup checks would pull images.
        TESTCONTAINERS_RYUK_DISABLED: "true",
        TESTCONTAINERS_CHECKS_DISABLE: "true",
      };
      try {
        if (service !== null) await until("Podman's socket", async () => existsSync(socket));
        assert.match(await outputOf(words(steps.test), { cwd: path.join(directory, language), env }), steps.passed);
      } finally {
        service?.kill();
      }
    },
  };
}

export const node = testcontainers("node", {
  install: "npm install --ignore-scripts --no-audit",
  test: "npm test",
  passed: /pass 2$/m,
});

export const java = testcontainers("java", {
  // Maven downloads its JUnit runner only for a test run. No test has this tag.
  install: "mvn -B -q test -Dgroups=download",
  test: "mvn -B --offline test",
  passed: /Tests run: 2, Failures: 0, Errors: 0, Skipped: 0/,
});

export const go = testcontainers("go", {
  install: "go test -c -o greetings.test",
  test: "./greetings.test -test.v",
  passed: /^--- PASS: TestGreetingArrives/m,
});
