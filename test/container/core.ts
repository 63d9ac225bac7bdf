import assert from "node:assert/strict";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { logLine } from "../harness/docker/client.ts";
import { PREFIX } from "../harness/docker/harness.ts";
import {
  inCluster,
  inPeer,
  NETWORK,
  onHost,
  type Scenario,
  start,
  stop,
  whenHealthy,
} from "../harness/docker/containers.ts";
import { root } from "../harness/root.ts";

const HOST = "localhost:9092";

async function produceInTransaction(value: string): Promise<void> {
  const kafka = new Kafka({ brokers: [HOST], logLevel: logLevel.NOTHING, connectionTimeout: 30_000 });
  const producer = kafka.producer({
    transactionalId: "host",
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: 10 },
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "events", messages: [{ value }] });
  await transaction.commit();
  await producer.disconnect();
}

export const core: Scenario = {
  title: "the host and a second container exchange records, and a re-created container continues on its volume",
  async run() {
    const published = `-p 9092:9092 -p 8082:8082 -e TIDEMARK_SCHEMAS=true -v ${PREFIX}-data:/var/lib/tidemark`;
    await start(published);
    await whenHealthy("kafka");
    await inCluster("topics create events --partitions 1");
    await produceInTransaction("from the host");
    const consumeNext = `consume events --group host --max 1 --bootstrap ${HOST}`;
    assert.equal(await onHost(consumeNext), "from the host");
    const register = "schemas register events-value - --type avro --url http://localhost:8082";
    assert.equal(await onHost(register, { input: '"string"' }), "registered as events-value version 1, id 1");
    await stop();

    await start(`${published} --network ${NETWORK} -v ${root}/examples/compose/topics.yaml:/etc/tidemark/topics.yaml:ro
      -e KAFKA_LISTENERS=HOST://:9092,DOCKER://:19092,CONTROLLER://:9093 -e KAFKA_NODE_ID=1
      -e KAFKA_ADVERTISED_LISTENERS=HOST://${HOST},DOCKER://kafka:19092`);
    await logLine("kafka", /without effect: listener CONTROLLER, KAFKA_NODE_ID$/m);
    assert.match(await inCluster("topics list"), /^orders\s+3\s/m);
    assert.match(await inCluster("schemas list"), /^events-value\s+1\s+1\s+AVRO$/m);
    assert.equal(await inPeer("consume events --max 1 --follow --bootstrap kafka:19092"), "from the host");
    await inPeer("produce events --bootstrap kafka:19092", { input: "from a container\n" });
    assert.equal(await onHost(consumeNext), "from a container");
    await stop();

    // As in the released images, Node gets its flags and is PID 1.
    assert.equal(await inPeer("--expose-gc -p gc.name+process.pid"), "gc1");
  },
};
