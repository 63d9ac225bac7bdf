/* The development image, as Compose files and Testcontainers use Kafka's images. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { ENGINE, engine, logLine, logsOf } from "../harness/docker/client.ts";
import { outcomeOf } from "../harness/docker/command.ts";
import { DEV_IMAGE, NETWORK, onHost, type Scenario, stop, words } from "../harness/docker/containers.ts";

const STARTER = "/tmp/start.sh";

/** Edits Confluent's hooks as Testcontainers for Go does. `exec` lets the cluster receive the stop signal. */
const STARTER_SCRIPT = `set -e
. /etc/confluent/docker/bash-config
export KAFKA_ADVERTISED_LISTENERS=HOST://localhost:29092,BROKER://kafka:9093
sed -i /ZOOKEEPER/d /etc/confluent/docker/configure
echo 'kafka-storage format -t "$(kafka-storage random-uuid)" -c kafka.properties' >> /etc/confluent/docker/configure
echo > /etc/confluent/docker/ensure
exec /etc/confluent/docker/run
`;

const CREATE = "--bootstrap-server kafka:9093 --create --topic orders --partitions 2 --config retention.ms=60000";

/** Runs a health check, and compares its exit code and standard output. */
async function check(command: string, code: number, output: RegExp): Promise<void> {
  const outcome = await outcomeOf([ENGINE, "exec", "kafka", "/bin/sh", "-c", command]);
  assert.ok(outcome.code === code && output.test(outcome.stdout), `${command}: ${JSON.stringify(outcome)}`);
}

async function checkScripts(): Promise<void> {
  const server = "--bootstrap-server localhost:9093";
  await check(`kafka-topics ${server} --list | grep -x orders`, 0, /^orders\n$/);
  await check(`kafka-topics.sh ${CREATE} --if-not-exists`, 0, /^$/);
  await check(`/opt/bitnami/kafka/bin/kafka-topics.sh ${CREATE}`, 1, /Topic 'orders' already exists/);
  const described = /PartitionCount: 2\t.*retention.ms=60000\n\tTopic: orders\tPartition: 0\tLeader: 0\t/;
  await check(`kafka-topics.sh ${server} --describe --topic 'ord.*'`, 0, described);
  await check(`kafka-topics.sh ${server} --describe --topic order`, 1, /does not exist/);
  await check("kafka-topics.sh --delete 2>&1", 1, /^kafka-topics.sh: .*`tidemark topics delete TOPIC`\n$/);
  await check(`./opt/kafka/bin/kafka-broker-api-versions.sh ${server}`, 0, /^kafka:9093 \(id: 0 .*\n\tProduce\(0\): /);
  await check(`cub kafka-ready -b kafka:9093 1 30 && kafka-cluster.sh cluster-id ${server}`, 0, /^Cluster ID: \S{22}/);
  await check("nc -z localhost 9092 && </dev/tcp/localhost/9092 && ! nc -z localhost 9094", 0, /^$/);
  await check("cd /usr/share/doc && ls {bash,busybox,netcat-openbsd}/copyright && cat /app/sbom*", 0, /debian\/bash@/);
}

export const dev: Scenario = {
  title: "the development image starts as under Testcontainers, and Kafka's scripts work in init steps and checks",
  needsDevImage: true,
  async run(directory) {
    const listeners = "KAFKA_LISTENERS=HOST://:9092,BROKER://:9093,CONTROLLER://:9094";
    const kafka = `run --detach --name kafka --network ${NETWORK} -p 29092:9092 -e ${listeners} ${DEV_IMAGE} sh -c`;
    await engine(...words(kafka), `until [ -r ${STARTER} ]; do sleep 0.1; done; exec bash ${STARTER}`);
    // The init step starts before the cluster, and must wait for it.
    const init = `run --detach --name init --network ${NETWORK} ${DEV_IMAGE} /opt/kafka/bin/kafka-topics.sh ${CREATE}`;
    await engine(...words(init));
    const starter = path.join(directory, "start.sh");
    writeFileSync(starter, STARTER_SCRIPT);
    await engine("cp", starter, `kafka:${STARTER}.partial`);
    await engine(...words(`exec --user 0 kafka sh -c`), `chmod 644 ${STARTER}.partial && mv ${STARTER}{.partial,}`);
    await logLine("kafka", /Transitioning from RECOVERY to RUNNING/);
    assert.deepEqual([await engine("wait", "init"), await logsOf("init")], ["0", "Created topic orders.\n"]);
    await engine("rm", "--volumes", "init");
    await onHost("produce orders --bootstrap localhost:29092", { input: "hello\n" });
    // Other arguments mean the same as in the production image.
    const consume = `run --rm --network ${NETWORK} ${DEV_IMAGE} consume orders --bootstrap kafka:9093`;
    assert.equal(await engine(...words(consume)), "hello");
    await checkScripts();
    await stop();
  },
};
