import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { ConsoleClient } from "../../console/server/testing/console-client.ts";
import { ENGINE, engine, logLine, logsOf } from "../harness/docker/client.ts";
import { outcomeOf } from "../harness/docker/command.ts";
import { PREFIX } from "../harness/docker/harness.ts";
import {
  IMAGE,
  inCluster,
  inPeer,
  isHealthy,
  NETWORK,
  onHost,
  type Scenario,
  start,
  stop,
  whenHealthy,
  words,
} from "../harness/docker/containers.ts";
import { root } from "../harness/root.ts";

const USER = `apiVersion: tidemark.dev/v1alpha1
kind: User
metadata: {name: billing}
spec:
  clusterRef: {name: local}
  access: [{topics: [orders], groups: [billing], roles: [Producer, Consumer]}]
`;

export const secure: Scenario = {
  title: "with --secure, a User of a mounted file connects from the host and from a second container",
  async run(directory) {
    writeFileSync(`${directory}/user.yaml`, USER);
    const options = `-p 9092:9092 --network ${NETWORK} -v ${directory}/user.yaml:/etc/tidemark/user.yaml
      -v ${root}/examples/compose/topics.yaml:/etc/tidemark/topics.yaml:ro
      -e KAFKA_ADVERTISED_LISTENERS=HOST://localhost:9092,DOCKER://kafka:19092`;
    await start(options, "--secure");
    await whenHealthy("kafka");
    const [admin, billing] = [`${directory}/admin.properties`, `${directory}/billing.properties`];
    await engine("cp", "kafka:/var/lib/tidemark/client.properties", admin);
    await engine("cp", "kafka:/var/lib/tidemark/secrets/billing-kafka/client.properties", billing);
    await onHost(`produce orders --command-config ${billing}`, { input: "paid\n" });
    assert.equal(await onHost(`consume orders --command-config ${admin}`), "paid");
    assert.equal(await inCluster("consume orders"), "paid");
    const peer = `run --rm --user 0 --network ${NETWORK} -v ${billing}:/billing ${IMAGE}`;
    assert.equal(
      await engine(...words(`${peer} consume orders --bootstrap kafka:19092 --command-config /billing`)),
      "paid",
    );
    await assert.rejects(onHost(`topics create other --command-config ${billing}`), /ACL|authoriz/i);
    await assert.rejects(inPeer("topics list --bootstrap kafka:19092"), /TLS/);
    const [, password = ""] = /password="([^"]+)"/.exec(readFileSync(admin, "utf8")) ?? [];
    assert.ok(!(await logsOf("kafka")).includes(password), "the output contains the admin password");
    await stop();
  },
};

/** The ports on which the container accepts connections from outside. */
async function exposedPorts(): Promise<number[]> {
  const script = '["tcp", "tcp6"].map((name) => fs.readFileSync("/proc/net/" + name)).join("")';
  const table = await engine("exec", "kafka", "node", "--print", script);
  // State 0A is LISTEN, and 0100007F is 127.0.0.1.
  const listening = [...table.matchAll(/: (?!0100007F)\w+:(\w+) \w+:\w+ 0A /g)];
  return listening.map(([, port = ""]) => Number.parseInt(port, 16)).sort((a, b) => a - b);
}

export const brokers: Scenario = {
  title: "three brokers and the console work through published ports, and no other port is exposed",
  async run() {
    await start("-p 9092-9094:9092-9094 -p 9080:9080 -e TIDEMARK_BROKERS=3", "--console");
    await onHost("topics create wide --partitions 3 --replication-factor 3 --bootstrap localhost:9094");
    for (const partition of [0, 1, 2]) {
      await onHost(`produce wide --partition ${partition} --bootstrap localhost:9092`, { input: "x\n" });
    }
    assert.equal(await onHost("consume wide --bootstrap localhost:9093"), "x\nx\nx");
    const [address] = await logLine("kafka", /http:\S+#token=\S+/);
    const browser = new ConsoleClient(address);
    const request = ["topics.partitions", { name: "wide", mayDescribeCluster: true }] as const;
    assert.equal((await browser.call(...request)).status, 401);
    assert.equal((await browser.open()).status, 200);
    assert.equal(((await browser.call(...request)).body as unknown[]).length, 3);
    assert.equal((await new ConsoleClient(await inCluster("console --new-address")).open()).status, 200);
    assert.deepEqual(await exposedPorts(), [9080, 9092, 9093, 9094]);
    // On a network with IPv6, the engine forwards a client of ::1 to the container's IPv6 address.
    assert.match(await inCluster("topics list --bootstrap [::1]:9092"), /^wide\s/m);
    await stop();
  },
};

export const memory: Scenario = {
  title: "a read-only container with a limit of 256 MiB and an arbitrary user stores more records than its memory",
  async run() {
    // Unlike Docker, Podman mounts a tmpfs on /tmp of a read-only container.
    const readOnly = ENGINE === "podman" ? "--read-only --read-only-tmpfs=false" : "--read-only";
    await start(`-p 9092:9092 --memory 256m ${readOnly} --cap-drop all --user 1000:1000`);
    const heaps = [...(await engine("top", "kafka")).matchAll(/--max-old-space-size=(\d+)/g)];
    assert.equal(heaps.length, 2);
    assert.ok(heaps.reduce((sum, [, megabytes]) => sum + Number(megabytes), 0) < 256);
    await onHost("produce load --bootstrap localhost:9092", { input: `${"x".repeat(9999)}\n`.repeat(30_000) });
    assert.equal(await inCluster("consume load --offset -1 --format %o"), "29999");
    await stop();
  },
};

export const backup: Scenario = {
  title: "a re-created container continues its backup, also after a kill, and an empty volume is restored from it",
  async run() {
    // The image's second data directory is writable, so a new volume there is too.
    const store = `-v ${PREFIX}-store:/var/lib/kafka/data -e TIDEMARK_DATA=/var/lib/tidemark`;
    const args = "--store /var/lib/kafka/data --backup";
    for (const record of ["stopped", "killed", "last"]) {
      await start(`${store} -v ${PREFIX}-backed-up:/var/lib/tidemark`, args);
      await inCluster("produce events", { input: `${record}\n` });
      await inCluster(`backup pin ${record}`);
      const listed = await inCluster("backup list --json");
      assert.equal(new Set(listed.match(/"generation": ?"[^"]+"/g)).size, 1, listed);
      if (record === "killed") await engine("kill", "kafka").then(() => engine("rm", "--force", "kafka"));
      else await stop();
    }
    await start(store, `${args} --auto-restore`);
    assert.equal(await inCluster("consume events"), "stopped\nkilled\nlast");
    await stop();
  },
};

export const kafkaVolume: Scenario = {
  title: "a volume at Kafka's path keeps the data, and KAFKA_* configs apply",
  async run() {
    const options = `-v ${PREFIX}-kafka:/var/lib/kafka/data -e KAFKA_NUM_PARTITIONS=4`;
    await start(options);
    await inCluster("topics create kept");
    await stop();
    await start(options);
    await whenHealthy("kafka");
    assert.match(await inCluster("topics list"), /^kept\s+4\s/m);
    await stop();
  },
};

export const errors: Scenario = {
  title: "each mistake gets one line that says what to do",
  async run(directory) {
    for (const name of ["of-root", "of-kafka"]) mkdirSync(`${directory}/${name}`);
    writeFileSync(`${directory}/of-kafka/meta.properties`, "version=1\n");
    const mistakes: readonly (readonly [command: string, line: RegExp])[] = [
      [`-v ${directory}/of-root:/var/lib/tidemark ${IMAGE}`, /65532/],
      [`-v ${PREFIX}-read-only:/var/lib/tidemark:ro ${IMAGE}`, /read-only/],
      [`-v ${directory}/of-kafka:/var/lib/kafka/data ${IMAGE}`, /data of a Kafka broker.*empty volume/],
      [`-v ${directory}/of-kafka/meta.properties:/mnt/shared/config/server.properties ${IMAGE}`, /KAFKA_\*/],
      [`-e KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://0.0.0.0:9092 ${IMAGE}`, /0\.0\.0\.0.*localhost/],
      [`-e KAFKA_LISTENERS=SASL_SSL://:9092 ${IMAGE}`, /secure/i],
      [`-e KAFKA_SSL_KEY_PASSWORD=x ${IMAGE}`, /TIDEMARK_SECURE/],
      [`-e KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:1,2@b:1 ${IMAGE}`, /TIDEMARK_BROKERS/],
      [`-e KAFKA_PROCESS_ROLES=broker ${IMAGE}`, /broker,controller/],
      [`${IMAGE} --data /tmp/data`, /TIDEMARK_DATA/],
      [`${IMAGE} bash -c true`, /no shell/],
    ];
    for (const [command, line] of mistakes) {
      // Without systemd, Podman prints its own errors about scheduling the health check.
      const { code, stdout, stderr } = await outcomeOf(words(`${ENGINE} run --rm --no-healthcheck ${command}`));
      process.stdout.write(`    ${stderr}`);
      assert.ok(code === 1 || code === 2, `${command} exited with ${code}`);
      assert.match(stdout + stderr, /^tidemark: .*\n$/);
      assert.match(stderr, line);
    }
  },
};

export const waiting: Scenario = {
  title: "a container that waits for its advertised listeners is unhealthy, and exits on SIGTERM",
  async run() {
    await engine(...words(`run --detach --name kafka -e TIDEMARK_ADVERTISED_LISTENERS_FILE=/tmp/never ${IMAGE}`));
    await logLine("kafka", /waiting for the advertised listeners/);
    assert.equal(await isHealthy("kafka"), false);
    await engine("stop", "kafka");
    assert.equal(await engine("wait", "kafka"), "143");
    await engine("rm", "--volumes", "kafka");
  },
};
